using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Transactions;

/// <summary>The records that list the keys of a large commit for its decision record, which is their root. See ADR 150.</summary>
/// <remarks>
/// Invariants: the root is durable before any part, and all parts are before any intent. A part goes only after an abort, or once its
/// keys have applied their intents. A root goes only after its parts. So a committed intent always finds its root.
/// </remarks>
internal sealed class RecordParts(TransactionId id, KeyCalls calls, List<ArraySegment<Participant>> parts)
{
    private const int BytesMax = 256 << 10;

    // The sweep aborts a commit that has no outcome yet. This allows for the intents of a part between distant sites.
    private static readonly TimeSpan TimeOfPart = TimeSpan.FromSeconds(4);

    /// <summary>The step that creates the root, but for its name.</summary>
    public TransactionOperation Opening =>
        new(TransactionVerb.OpenRecord, id) { Version = (ulong)parts.Count, Waited = parts.Count * TimeOfPart };

    /// <returns>Null when the decision record lists the keys itself.</returns>
    public static RecordParts? Of(Participant[] written, TransactionId id, KeyCalls calls)
    {
        (List<ArraySegment<Participant>>? parts, int first, int bytes) = (null, 0, 0);
        for (int at = 0; at < written.Length; at++)
        {
            if (at - first == calls.Gateway.PartKeysMax || bytes >= BytesMax)
            {
                (parts ??= []).Add(new(written, first, at - first));
                (first, bytes) = (at, 0);
            }

            bytes += written[at].Key.Bytes.Length;
        }

        parts?.Add(new(written, first, written.Length - first));
        return parts is null ? null : new RecordParts(id, calls, parts);
    }

    /// <param name="wideQuorum">Null for a majority.</param>
    /// <param name="done">Gets null when all parts are durable.</param>
    public void Write(IActorContext context, ulong root, int? wideQuorum, Action<IActorContext, KvError?> done)
    {
        RequestOptions options = KeyCalls.Majority with { W = wideQuorum ?? KeyCalls.Majority.W };
        KvError? error = null;
        calls.SendAll(context, [.. parts.Index()], CallOf, (_, call) => error ??= call.Result.Error, then => done(then, error));

        KeyCall? CallOf((int Index, ArraySegment<Participant> Keys) part)
        {
            TransactionOperation open = Opening with
            {
                Decision = DecisionRecord.PartOf(root, part.Index),
                Version = root,
                Keys = [.. part.Keys.Select(static one => one.Key)],
            };
            return error is null ? KeyCall.Of(open, options) with { WrittenBytes = BytesMax } : null;
        }
    }

    /// <summary>No key needs its part any more. The sweep removes the root, and a part that this call misses.</summary>
    public void Remove(IActorContext context, ulong root) => calls.SendAll(
        context,
        [.. Enumerable.Range(0, parts.Count)],
        at => KeyCall.Of(new(TransactionVerb.RemoveRecord, id) { Decision = DecisionRecord.PartOf(root, at) }, KeyCalls.Majority),
        static (_, _) => { });
}
