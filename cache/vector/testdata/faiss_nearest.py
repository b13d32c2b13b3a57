"""Measures faiss on one thread with the vectors and queries of BenchmarkNearest, in processor time.

    pip install faiss-cpu
    python faiss_nearest.py vectors.f32

The graph has the defaults of Redis, M 16 and EF_CONSTRUCTION 200. It is kept beside the vectors for the next run.
"""
import os
import sys
import time

import faiss
import numpy as np

faiss.omp_set_num_threads(1)
queries, vectors = np.split(np.fromfile(sys.argv[1], "<f4").reshape(-1, 384), [200])
kept = sys.argv[1] + ".hnsw"
if not os.path.exists(kept):
    graph = faiss.IndexHNSWFlat(384, 16, faiss.METRIC_INNER_PRODUCT)
    graph.hnsw.efConstruction = 200
    graph.add(vectors)
    faiss.write_index(graph, kept)
flat, graph = faiss.IndexFlatIP(384), faiss.read_index(kept)
flat.add(vectors)


def measure(name, index, truth=None):
    began = time.process_time()
    found = [index.search(query[None], 10)[1][0] for query in queries]
    millis = (time.process_time() - began) * 1000 / len(queries)
    recall = np.mean([len(set(a) & set(b)) / 10 for a, b in zip(found, truth or found)])
    print(f"faiss {faiss.__version__} {name}: {millis:.2f} ms, recall {recall:.4f}")
    return found


exact = measure("FLAT", flat)
for effort in (16, 24, 32, 48, 64, 96, 128, 192, 256, 512):
    graph.hnsw.efSearch = effort
    measure(f"HNSW efSearch={effort}", graph, exact)
