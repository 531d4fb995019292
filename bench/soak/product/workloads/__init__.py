"""The clients of the soak. Each keeps its live data constant, and checks every reply."""
