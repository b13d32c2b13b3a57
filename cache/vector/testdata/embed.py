"""Writes real embeddings for BenchmarkNearest.

    pip install huggingface_hub onnxruntime 'tokenizers<0.23' numpy
    python embed.py "$(go env GOROOT)" vectors.f32

The texts are 100,200 distinct short sentences from the comments of Go's sources, and the model is the ONNX export of
sentence-transformers/all-MiniLM-L6-v2. The file holds 384 little-endian float32 for each text, in shuffled order.
"""

import pathlib
import random
import re
import sys

import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

MODEL, COUNT, BATCH = "Xenova/all-MiniLM-L6-v2", 100_200, 64

goroot, output = sys.argv[1:]
sentences = {}
for path in sorted(p for p in pathlib.Path(goroot, "src").rglob("*.go") if p.is_file()):
    for comment in re.findall(r"(?:// .*\n[ \t]*)+", path.read_text(errors="ignore")):
        for sentence in re.split(r"(?<=[.?!]) ", " ".join(comment.replace("//", " ").split())):
            words = re.findall(r"[a-z]{2,}", sentence.lower())
            if len(words) >= 4 and re.fullmatch(r"[\w ,.'()?!:;-]+", sentence):
                sentences.setdefault(" ".join(words), sentence)  # Those that differ in digits only count once.

tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
tokenizer.no_padding()
texts = sorted((tokenizer.encode(s).ids for s in sentences.values()), key=len)[:COUNT]
print(f"{len(texts)} of {len(sentences)} sentences, {sum(map(len, texts))} tokens", flush=True)

options = onnxruntime.SessionOptions()
options.intra_op_num_threads = 1
model = onnxruntime.InferenceSession(hf_hub_download(MODEL, "onnx/model.onnx"), options)
vectors = []
for start in range(0, len(texts), BATCH):
    batch = texts[start : start + BATCH]
    ids = np.array([text + [0] * (len(batch[-1]) - len(text)) for text in batch], dtype=np.int64)
    mask = (ids != 0).astype(np.int64)
    tokens = model.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": 0 * ids})[0]
    pooled = (tokens * mask[:, :, None].astype(np.float32)).sum(axis=1)
    vectors.extend(pooled / np.linalg.norm(pooled, axis=1, keepdims=True))
    if start % (100 * BATCH) == 0:
        print(start, flush=True)

random.Random(1).shuffle(vectors)
np.array(vectors, dtype="<f4").tofile(output)
