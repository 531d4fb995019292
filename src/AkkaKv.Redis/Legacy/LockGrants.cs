namespace AkkaKv.Redis.Legacy;

/// <summary>In earlier releases, "write" on a strong key allowed the scripts of three lock clients. Such grants stay sufficient.</summary>
/// <remarks>These scripts run like all others. Each of their commands has one key, and they return no stored data.</remarks>
internal static class LockGrants
{
    public static bool Covers(string sha) => sha is

        // DistributedLock.Redis 1.1
        "2e47b373b4dbd63ee966d2eb9fe24ed6a138ad4e" or "e95849a1757fe494b3c802dc09b717d0c074eb21"

        // The Lock of redis-py
        or "c3f8721cbb97f72bc19e972846bd7aaf91901658" or "1cac51482acf5858da00f6d685d68f886cd6b6b2"
        or "a4e8783852e6b949f9ef3a97212805108459a890"

        // Redlock 5 for Node.js
        or "96da70f7716f27d278a5218544df37fd8b0a5e4c" or "e4612211c9f8f51c257e26e056b0a654b3187242"
        or "aed6f382e410db8ba7926d4e5e9aab410bf2a78a";
}
