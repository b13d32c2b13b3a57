package outbound

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"hash"
)

var (
	errPassphrase = errors.New("the key is encrypted, and its passphrase is missing or wrong")
	errEncryption = errors.New("the encryption of the key is not supported: convert it with openssl pkey -aes256")
)

// decryptKey decrypts a PEM key. It returns an unencrypted key unchanged.
func decryptKey(text []byte, passphrase string) ([]byte, error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		switch {
		case block.Type == "ENCRYPTED PRIVATE KEY":
			key, err := decryptPKCS8(block.Bytes, passphrase)
			return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), err
		case block.Headers["DEK-Info"] != "":
			//lint:ignore SA1019 OpenSSL 1 writes this format, and only the operator supplies the file.
			key, err := x509.DecryptPEMBlock(block, []byte(passphrase))
			if err != nil {
				return nil, errPassphrase
			}
			return pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: key}), nil
		}
	}
	return text, nil
}

// encryptedKey is a PKCS #8 key encrypted with PBES2 and PBKDF2; see RFC 5958 and RFC 8018.
type encryptedKey struct {
	Scheme struct {
		ID     asn1.ObjectIdentifier
		Params struct {
			Derivation struct {
				ID     asn1.ObjectIdentifier
				Params struct {
					Salt     []byte
					Rounds   int
					KeyBytes int                      `asn1:"optional"`
					Hash     pkix.AlgorithmIdentifier `asn1:"optional"`
				}
			}
			Cipher struct {
				ID asn1.ObjectIdentifier
				IV []byte
			}
		}
	}
	Data []byte
}

const (
	pbkdf2ID  = "1.2.840.113549.1.5.12"
	maxRounds = 10_000_000 // more PBKDF2 iterations are rejected, because they would stall the server
)

var keyHashes = map[string]func() hash.Hash{
	"": sha1.New, "1.2.840.113549.2.7": sha1.New, "1.2.840.113549.2.9": sha256.New,
	"1.2.840.113549.2.10": sha512.New384, "1.2.840.113549.2.11": sha512.New,
}

// keyCiphers holds the supported ciphers by OID. All use CBC mode.
var keyCiphers = map[string]struct {
	create   func(key []byte) (cipher.Block, error)
	keyBytes int
}{
	"2.16.840.1.101.3.4.1.2":  {aes.NewCipher, 16},
	"2.16.840.1.101.3.4.1.22": {aes.NewCipher, 24},
	"2.16.840.1.101.3.4.1.42": {aes.NewCipher, 32},
	"1.2.840.113549.3.7":      {des.NewTripleDESCipher, 24},
}

func decryptPKCS8(der []byte, passphrase string) ([]byte, error) {
	var k encryptedKey
	_, err := asn1.Unmarshal(der, &k)
	derivation, encryption := k.Scheme.Params.Derivation, k.Scheme.Params.Cipher
	p := derivation.Params
	digest, kind := keyHashes[p.Hash.Algorithm.String()], keyCiphers[encryption.ID.String()]
	if err != nil || derivation.ID.String() != pbkdf2ID || digest == nil || kind.create == nil || p.Rounds > maxRounds {
		return nil, errEncryption
	}
	secret, err := pbkdf2.Key(digest, passphrase, p.Salt, p.Rounds, kind.keyBytes)
	if err != nil {
		return nil, err
	}
	block, err := kind.create(secret)
	if err != nil || len(encryption.IV) != block.BlockSize() || len(k.Data) == 0 || len(k.Data)%block.BlockSize() != 0 {
		return nil, errEncryption
	}
	key := make([]byte, len(k.Data))
	cipher.NewCBCDecrypter(block, encryption.IV).CryptBlocks(key, k.Data)
	padding := int(key[len(key)-1])
	key = key[:max(0, len(key)-padding)]
	if _, err := x509.ParsePKCS8PrivateKey(key); err != nil {
		return nil, errPassphrase
	}
	return key, nil
}
