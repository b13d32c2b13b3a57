package expandedquery

import (
	"regexp"
	"slices"
	"strings"
)

// aggregates lists the built-in aggregate functions.
var aggregates = strings.Fields(`avg bit_and bit_or bit_xor count group_concat json_arrayagg json_objectagg max min
	st_collect std stddev stddev_pop stddev_samp sum var_pop var_samp variance`)

// functions lists the other built-in functions that read no table, file or sequence, and no session state left by an
// earlier statement. Some read the clock, or are random.
var functions = strings.Fields(`
	abs acos add_months adddate addtime aes_decrypt aes_encrypt any_value area asbinary ascii asin astext aswkb aswkt
	atan atan2 benchmark bin bin_to_uuid bit_count bit_length cast ceil ceiling centroid char_length character_length
	chr coalesce coercibility collation column_check column_create column_exists column_get column_json column_list
	compress concat concat_ws connection_id contains conv convert convert_tz cos cot crc32 crc32c cume_dist curdate
	curtime database date_add date_format date_sub datediff dayname dayofmonth dayofweek dayofyear decode
	decode_oracle degrees dense_rank des_decrypt des_encrypt distance elt encode encrypt envelope exp export_set
	extract extractvalue field find_in_set first_value floor format format_bytes format_pico_time from_base64
	from_days from_unixtime from_vector geomcollection geometrycollection geomfromtext geomfromwkb get_format glength
	greatest grouping hex ifnull inet6_aton inet6_ntoa inet_aton inet_ntoa insert instr intersects is_ipv4
	is_ipv4_compat is_ipv4_mapped is_ipv6 is_uuid isnull json_array json_array_append json_array_insert
	json_array_intersect json_compact json_contains json_contains_path json_depth json_detailed json_equals
	json_exists json_extract json_insert json_key_value json_keys json_length json_loose json_merge json_merge_patch
	json_merge_preserve json_normalize json_object json_object_filter_keys json_object_to_array json_overlaps
	json_pretty json_query json_quote json_remove json_replace json_schema_valid json_schema_validation_report
	json_search json_set json_storage_free json_storage_size json_table json_type json_unquote json_valid json_value
	lag last_day last_value lcase lead least left length lengthb linestring ln locate log log10 log2 lower lpad ltrim
	make_set makedate maketime md5 median mid monthname multilinestring multipoint multipolygon name_const
	natural_sort_key now nth_value ntile nullif nvl nvl2 oct octet_length old_password ord password percent_rank
	percentile_cont percentile_disc period_add period_diff pi point pointfromtext polyfromtext polygon position pow
	power quote radians rand random_bytes rank regexp_instr regexp_like regexp_replace regexp_substr repeat replace
	reverse right rollup_group_item rollup_sum_switcher round row_number rownum rpad rtrim schema sec_to_time
	session_user sformat sha sha1 sha2 sign sin sleep soundex space sqrt srid statement_digest statement_digest_text
	str_to_date strcmp string_to_vector subdate substr substring substring_index subtime sys_guid sysdate system_user
	tan time_format time_to_sec timediff timestampadd timestampdiff to_base64 to_char to_days to_seconds to_vector
	trim truncate ucase uncompress uncompressed_length unhex unix_timestamp updatexml upper user uuid uuid_short
	uuid_to_bin vec_distance vec_distance_cosine vec_distance_euclidean vec_fromtext vec_totext vector_dim
	vector_to_string version weekday weekofyear weight_string x y yearweek`)

// geometric matches the built-in spatial functions.
var geometric = regexp.MustCompile(`^(st_\w+|mbr(contains|coveredby|covers|disjoint|equals|intersects|overlaps|` +
	`touches|within))$`)

// keywords lists the words that may appear in an expression or a query's final clauses without making it read more
// rows.
var keywords = strings.Fields(`
	against all and any array as asc at between binary boolean both by cache case char character charset collate cube
	current current_date current_role current_time current_timestamp current_user date datetime day day_hour
	day_microsecond day_minute day_second decimal default desc distinct div double else empty error escape exists
	expansion false fetch first float following for from group having high_priority hour hour_microsecond hour_minute
	hour_second if ignore in in_optimizer interval is is_not_null_test json last leading like limit localtime
	localtimestamp lock max member microsecond min minute minute_microsecond minute_second mod mode month nchar next
	nop not null nulls of offset on only or order outer_field_is_not_null over partition preceding precision quarter
	query range ref_null_helper regexp respect returning rlike rollup row rows second second_microsecond separator set
	sets share signed some sounds sql_big_result sql_buffer_result sql_cache sql_no_cache sql_small_result
	straight_join then ties time timestamp trailing true unbounded unknown unsigned using utc_date utc_time
	utc_timestamp week when window with within xor year year_month zone`)

// openers lists the other keywords and type names that may precede a parenthesis.
var openers = strings.Fields(`
	bigint bit blob columns dec distinctrow enum except index int integer intersect join key lateral match mediumint
	numeric nvarchar real select smallint text tinyint union value values varbinary varchar vector where`)

// IsBuiltIn reports whether a word before a parenthesis is a keyword, or a built-in function that reads no table.
func IsBuiltIn(word string) bool {
	word = strings.ToLower(word)
	has := func(list []string) bool { return slices.Contains(list, word) }
	return slices.ContainsFunc([][]string{aggregates, functions, keywords, openers}, has) || geometric.MatchString(word)
}

// literal matches a quoted name, a string, a number, a character set introducer or an operator symbol.
var literal = regexp.MustCompile(`^([\x60'"\d_]|[-+*/%=<>!&|^~(,.@]$)`)

// knows reports whether p[i] is known to be harmless. It accepts any function name, because the caller of Translate
// checks those.
func (t *translation) knows(p phrase, i int) bool {
	word, after := p[i], p.at(i+1)
	return literal.MatchString(word.word) || word.is(keywords...) || after.is("(") ||
		t.names[strings.ToLower(word.word)] ||
		p.at(i-1).is("as", "charset", "collate", "over", "returning", "set", "using", "@") ||
		word.is("b", "n", "x") && strings.HasPrefix(after.word, "'")
}

// noteNames records the names of result columns and windows, because MariaDB refers to them without quotes.
func (t *translation) noteNames(words []string) {
	for i := 1; i < len(words)-1; i++ {
		switch {
		case !strings.EqualFold(words[i], "as"):
		case words[i+1] == "(":
			t.names[strings.ToLower(words[i-1])] = true
		default:
			t.names[strings.ToLower(words[i+1])] = true
		}
	}
}
