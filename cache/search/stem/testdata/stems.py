"""Prints every n-th word of a list with its stem by the PyPI package snowballstemmer 3.2.1.

    python stems.py /usr/share/dict/american-english-huge 200 > stems.txt
    python stems.py /usr/share/dict/american-english-huge 1 > all.txt && go test .. -stems "$PWD/all.txt"

The list is in the Debian package wamerican-huge.
"""
import sys

import snowballstemmer

RARE = """skies news only dying eying evening outings succeed agreed exceedly added egged inned pasted pasting generously
universal geologist analogy pedagogy ties cries gas gaps 'tis dogs' yearly saying naïvely éying cafés sensibility""".split()

words = sorted(set(open(sys.argv[1], encoding="utf-8").read().lower().split()))[::int(sys.argv[2])]
stemmer = snowballstemmer.stemmer("english")
for word in RARE + words:
    print(word, stemmer.stemWord(word))
