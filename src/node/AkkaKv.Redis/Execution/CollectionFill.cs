using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>Replaces the value of a key by a collection of any size. Until its end, the transaction reads the earlier value.</summary>
internal sealed class CollectionFill(KeyTransaction transaction, EntryKey key, CollectionType type)
{
    // A collection up to this size is written in one step.
    private const int WholeBytesMax = 32 << 10;
    private const int SortedBytesMax = 1 << 20;

    private readonly List<Member> _waiting = [];
    private long _waitingBytes;
    private bool _isLarge;

    /// <summary>The members do not come in their stored order. Sorted in batches, they meet fewer pages.</summary>
    public bool IsScattered { get; init; }

    public int Count { get; private set; }

    public static Member MemberOf(Scored member) => new(member.Name, new Item([]) { Score = member.Score });

    /// <param name="members">No name appears twice in a fill.</param>
    public async ValueTask AddAsync(IEnumerable<Member> members)
    {
        foreach (Member member in members)
        {
            _waiting.Add(member);
            (Count, _waitingBytes) = (Count + 1, _waitingBytes + Member.BytesOf(member.Name, member.Item));
            if (_waitingBytes > (!_isLarge ? WholeBytesMax : IsScattered ? SortedBytesMax : Piece.BytesMax))
                await SendAsync();
        }
    }

    /// <param name="expiresAt">Unix milliseconds; null for never.</param>
    /// <returns>The number of members.</returns>
    public async ValueTask<int> EndAsync(long? expiresAt = null)
    {
        if (!_isLarge)
        {
            await RunAsync(KeyTransaction.WriteOf(key, StoredValue.Of(new Collection(type, new ArraySource([.. _waiting])), expiresAt)));
            return Count;
        }

        await SendAsync();
        for (bool isFilled = false; !isFilled;)
            isFilled = (await RunAsync(Request.Of(PieceSteps.FilledName, key.Name.ToArray()))).Number == 1;
        if (expiresAt is { } end)
            await RunAsync(Request.Of("pexpireat", key.Name.ToArray(), Request.Digits(end)));
        return Count;
    }

    private async ValueTask SendAsync()
    {
        if (!_isLarge)
            transaction.BeginLarge(key);
        Member[] all = IsScattered
            ? [.. _waiting.OrderBy(static one => SortKey.Of(MemberOrder.Stored, one), BytesComparer.Instance)]
            : [.. _waiting];
        (_isLarge, _waitingBytes) = (true, 0);
        _waiting.Clear();
        for (int sent = 0; sent < all.Length;)
        {
            var piece = new Piece(type, Piece.FirstOf(all.Skip(sent)));
            await RunAsync(PieceSteps.AddRequest(key.Name, piece));
            sent += piece.Members.Length;
        }
    }

    private async ValueTask<Reply> RunAsync(Request write) => transaction.RequireAll([await transaction.RunPieceAsync(key, write)])[0];
}
