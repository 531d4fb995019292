namespace AkkaKv.Core.Kernel;

/// <summary>Bounds the requests that an actor works on at a time.</summary>
internal sealed class RequestBound(int max)
{
    private int _underWay;

    /// <param name="passesBound">The request has a bound of its own and is counted all the same.</param>
    /// <returns>False when the bound is reached; otherwise the request is counted until <see cref="Leave"/>.</returns>
    public bool TryEnter(bool passesBound = false)
    {
        if (_underWay >= max && !passesBound)
            return false;
        _underWay++;
        return true;
    }

    public void Leave()
    {
        Invariant.Require(_underWay > 0, "a request that ends has begun", _underWay);
        _underWay--;
    }
}
