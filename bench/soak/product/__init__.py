"""The parts of whole_product.py."""
