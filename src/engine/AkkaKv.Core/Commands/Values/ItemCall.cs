using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>One command of memcached on one item.</summary>
/// <param name="request">The command's name, the key, the value, a random number, and the meta flags.</param>
internal sealed class ItemCall(KeyState key, Request request)
{
    public const int FixedParts = 4;
    public const int RandomBits = 20;

    // A larger time is a Unix time.
    private const int RelativeSecondsMax = 30 * 24 * 3600;

    public MetaFlags Flags { get; } = new(request.Parts[FixedParts..]);

    /// <summary>Null when the key is absent.</summary>
    public CacheItem? Item { get; private set; } = key.Value is { } value ? CacheItem.Of(value) : null;

    public byte[] Value => request[2];

    /// <summary>The key as the client wrote it.</summary>
    public string Key => Flags.Has('b') ? Convert.ToBase64String(request[1]) : MemcachedText.Of(request[1]);

    /// <summary>Whether the client expects another version.</summary>
    public bool HasOtherCas => Flags.Number<ulong>('C') is { } expected && expected != Item?.Cas;

    /// <summary>Versions of an item grow. The time and the random part tell them from those of a deleted item or another leader.</summary>
    /// <remarks>With the flag E the client chooses any version. The next one then starts again if it could overflow.</remarks>
    public ulong NextCas => Flags.Number<ulong>('E')
        ?? (Math.Max(Item is { Cas: <= long.MaxValue } ? Item.Cas + 1 : 1, (ulong)key.Now << RandomBits) + (ulong)request.Integer(3));

    /// <summary>Seconds; -1 for an item that never expires.</summary>
    public long TimeToLive => Item?.ExpiresAt is { } end ? (Math.Max(0, end - key.Now) + 999) / 1000 : -1;

    /// <summary>The time that a flag gives, in Unix milliseconds; null for never.</summary>
    public long? ExpiryOf(char letter, long? otherwise = null) => Flags.Number<int>(letter) switch
    {
        null => otherwise,
        0 => null,
        <= RelativeSecondsMax and var seconds => key.Now + (1000L * seconds),
        var unixSeconds => 1000L * unixSeconds,
    };

    /// <summary>Null deletes the item.</summary>
    public void Store(CacheItem? item)
    {
        if (item == Item)
            return;
        if (item is not null && key.Value?.ContentType == ContentTypes.Structured)
            throw RedisException.WrongType;
        if (item?.Bytes.Length > key.ValueBytesMax)
            throw MemcachedText.TooLarge;

        // A touch keeps the type of a value that another protocol has written.
        bool isTouch = item is not null && Item is not null && item == Item with { ExpiresAt = item.ExpiresAt };
        key.Set(isTouch ? key.Value! with { ExpiresAt = item!.ExpiresAt } : item?.Stored);
        Item = item;
    }

    /// <summary>A reply with a code such as NF, which says nothing about the item.</summary>
    public Reply Status(string code) => MemcachedText.Line(code + Returned(item: null));

    /// <summary>A reply with the parts of the item that the flags ask for.</summary>
    public Reply Show(string marks = "") => Flags.Has('v')
        ? WithValue($"VA {Item!.Bytes.Length}{Returned(Item)}{marks}")
        : MemcachedText.Line($"HD{Returned(Item)}{marks}");

    /// <summary>A line, and the value of the item.</summary>
    public Reply WithValue(string line) => MemcachedText.Block(line, Item!.Bytes, key.SharesValue);

    private string Returned(CacheItem? item)
    {
        var text = new StringBuilder();
        foreach (byte[] flag in Flags.All)
        {
            text.Append((char)flag[0] switch
            {
                'O' => $" {MemcachedText.Of(flag)}",
                'k' => Flags.Has('b') ? $" k{Key} b" : $" k{Key}",
                _ when item is null => "",
                'c' => $" c{item.Cas}",
                'f' => $" f{item.Flags}",
                's' => $" s{item.Bytes.Length}",
                't' => $" t{TimeToLive}",
                _ => "",
            });
        }

        return text.ToString();
    }
}
