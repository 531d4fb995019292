using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages between the members of logs, and their bytes.</summary>
internal static class RaftMessages
{
    // Far from an overflow, because members add to both.
    private const ulong TermMax = 1UL << 60;
    private const ulong IndexMax = 1UL << 60;

    private enum Kind
    {
        Append,
        Heartbeat,
        Snapshot,
        TimeoutNow,
        AppendResponse,
        LeaderQuery,
        VoteRequest,
        VoteResponse,
    }

    /// <summary>The envelopes without appends, which may overtake others; null for none.</summary>
    public static RaftEnvelopes? UrgentPartOf(RaftEnvelopes batch) =>
        Array.FindAll(batch.Envelopes, static one => one.Message is not AppendRequest) is { Length: > 0 } urgent
            ? batch with { Envelopes = urgent }
            : null;

    public static void Pack(ref PackedWriter writer, RaftEnvelopes batch)
    {
        writer.Count(batch.Envelopes.Length);
        foreach (ref readonly RaftEnvelope envelope in batch.Envelopes.AsSpan())
        {
            Pack(ref writer, envelope.Log);
            writer.Number(envelope.Message.Term);
            PackAfterTerm(ref writer, envelope.Message);
            writer.Number((ulong)envelope.HeldByAll);
            writer.Number(envelope.Dead);
            writer.Flag(envelope.IsFull);
            writer.Flag(envelope.IsFilling);
        }
    }

    public static RaftEnvelopes UnpackEnvelopes(ref PackedReader reader)
    {
        var envelopes = new RaftEnvelope[reader.Length()];
        foreach (ref RaftEnvelope envelope in envelopes.AsSpan())
        {
            (LogName log, ulong term) = (UnpackLog(ref reader), UnpackTerm(ref reader));
            envelope = new(log, UnpackAfterTerm(ref reader, term))
            {
                HeldByAll = UnpackIndex(ref reader),
                Dead = (uint)reader.Number(),
                IsFull = reader.Flag(),
                IsFilling = reader.Flag(),
            };
        }

        return new(reader.Sender, envelopes);
    }

    public static void Pack(ref PackedWriter writer, LogName log)
    {
        writer.Number(log.Epoch);
        writer.Count(log.FirstPartition);
    }

    public static LogName UnpackLog(ref PackedReader reader) =>
        new((ulong)reader.Epoch(), (ushort)reader.Count(0, ushort.MaxValue, "a log's first partition has 16 bits"));

    public static ulong UnpackTerm(ref PackedReader reader) => reader.Within(0, TermMax, "a term is at most 2^60");

    public static long UnpackIndex(ref PackedReader reader) => (long)reader.Within(0, IndexMax, "an index is at most 2^60");

    public static void Pack(ref PackedWriter writer, LogRequestId id)
    {
        writer.Fixed(id.Origin);
        writer.Number(id.Number);
        writer.Number(id.DoneBelow);
    }

    public static LogRequestId UnpackRequestId(ref PackedReader reader) => new(reader.Fixed(), reader.Number(), reader.Number());

    private static void PackAfterTerm(ref PackedWriter writer, RaftMessage message)
    {
        switch (message)
        {
            case LeaderMessage ofLeader:
                PackOfLeader(ref writer, ofLeader);
                break;
            case AppendResponse response:
                writer.Count((int)Kind.AppendResponse);
                writer.Number(response.Round);
                Pack(ref writer, response.Responder);
                writer.Number((ulong)response.Written);
                writer.Number((ulong)response.Synced);
                writer.Flag(response.ContinueAfter is not null);
                if (response.ContinueAfter is { } after)
                    Pack(ref writer, after);
                break;
            case VoteRequest vote:
                writer.Count((int)Kind.VoteRequest);
                writer.Fixed(vote.Attempt);
                Pack(ref writer, vote.Last);
                writer.Flag(vote.IsPreVote);
                writer.Flag(vote.IsRecovering);
                break;
            case VoteResponse vote:
                writer.Count((int)Kind.VoteResponse);
                writer.Fixed(vote.Attempt);
                Pack(ref writer, vote.Responder);
                writer.Flag(vote.IsGranted);
                break;
            default:
                Invariant.Require(message is LeaderQuery, "each message of a log has a codec", message);
                writer.Count((int)Kind.LeaderQuery);
                break;
        }
    }

    private static void PackOfLeader(ref PackedWriter writer, LeaderMessage message)
    {
        writer.Count((int)(message switch
        {
            AppendRequest => Kind.Append,
            Heartbeat => Kind.Heartbeat,
            SnapshotRequest => Kind.Snapshot,
            TimeoutNow => Kind.TimeoutNow,
            _ => throw new InvariantException($"A message of a log must have a codec; {message.GetType().Name} has none."),
        }));
        writer.Number(message.Round);
        if (message is AppendRequest append)
        {
            Pack(ref writer, append.Previous);
            writer.Number((ulong)append.Commit);
            writer.Count(append.Entries.Length);
            foreach (LogEntry entry in append.Entries)
                Pack(ref writer, entry);
        }
        else if (message is Heartbeat heartbeat)
        {
            writer.Number((ulong)heartbeat.Commit);
            writer.Flag(heartbeat.NeedsResponse);
            writer.Flag(heartbeat.IsBusy);
            writer.Flag(heartbeat.Admission is not null);
            if (heartbeat.Admission is not { } admission)
                return;
            writer.Fixed(admission.Incarnation);
            writer.Number((ulong)admission.Index);
        }
        else if (message is SnapshotRequest snapshot)
        {
            Pack(ref writer, snapshot.Prefix.Last);
            writer.Number(snapshot.Prefix.SealTerm);
        }
    }

    private static RaftMessage UnpackAfterTerm(ref PackedReader reader, ulong term) =>
        (Kind)reader.Count(0, (int)Kind.VoteResponse, "a message of a log is known") switch
        {
            Kind.Append => UnpackAppend(ref reader, term),
            Kind.Heartbeat => new Heartbeat(term, reader.Number(), UnpackIndex(ref reader), reader.Flag())
            {
                IsBusy = reader.Flag(),
                Admission = reader.Flag() ? new Admission(reader.Fixed(), UnpackIndex(ref reader)) : null,
            },
            Kind.Snapshot => UnpackSnapshot(ref reader, term),
            Kind.TimeoutNow => new TimeoutNow(term, reader.Number()),
            Kind.AppendResponse => UnpackAppendResponse(ref reader, term),
            Kind.LeaderQuery => new LeaderQuery(term),
            Kind.VoteRequest => new VoteRequest(term, reader.Fixed(), UnpackEntryId(ref reader), reader.Flag(), reader.Flag()),
            _ => new VoteResponse(term, reader.Fixed(), UnpackResponder(ref reader), reader.Flag()),
        };

    /// <remarks>It has no index, because the entries of an append have no gaps. Its body goes straight into the frame.</remarks>
    private static void Pack(ref PackedWriter writer, LogEntry entry)
    {
        writer.Number(entry.Id.Term);
        writer.Count((int)entry.Kind);
        writer.Flag(entry.NeedsSync);
        writer.Count(entry.Outcomes.Length);
        foreach ((LogRequestId request, ReadOnlyMemory<byte> reply) in entry.Outcomes)
        {
            Pack(ref writer, request);
            writer.Block(reply.Span);
        }

        writer.Block(entry.Body.Span);
    }

    private static AppendRequest UnpackAppend(ref PackedReader reader, ulong term)
    {
        (ulong round, EntryId previous, long commit) = (reader.Number(), UnpackEntryId(ref reader), UnpackIndex(ref reader));
        LogEntry[] entries = reader.ArrayOf<LogEntry>();
        Fields.Require(entries.Length == 0 || previous.Index >= EntryId.StartIndex, "entries follow the start", previous);
        (EntryId last, bool hasSeal) = (previous, false);
        for (int at = 0; at < entries.Length; at++)
        {
            last = new EntryId(reader.Within(last.Term, term, "the terms of entries rise up to the leader's"), last.Index + 1);
            var kind = (EntryKind)reader.Count(0, (int)EntryKind.Part, "the kind of an entry is known");
            Fields.Require(!hasSeal || kind == EntryKind.NoOp, "only no-ops follow a seal", last);
            hasSeal |= kind == EntryKind.Seal;
            (bool needsSync, RequestOutcome[] outcomes) = (reader.Flag(), reader.ArrayOf<RequestOutcome>());
            foreach (ref RequestOutcome outcome in outcomes.AsSpan())
                outcome = new(UnpackRequestId(ref reader), reader.Bytes());
            entries[at] = new LogEntry(last, kind, reader.Bytes(), outcomes) { NeedsSync = needsSync };
        }

        return new(term, round, previous, entries, commit);
    }

    private static SnapshotRequest UnpackSnapshot(ref PackedReader reader, ulong term)
    {
        var request = new SnapshotRequest(term, reader.Number(), new LogPrefix(UnpackEntryId(ref reader), UnpackTerm(ref reader)));
        Fields.Require(request.Prefix.Last.Term <= term, "a snapshot has no term above the leader's", request.Prefix);
        return request;
    }

    private static AppendResponse UnpackAppendResponse(ref PackedReader reader, ulong term)
    {
        (ulong round, Responder responder, long written) = (reader.Number(), UnpackResponder(ref reader), UnpackIndex(ref reader));
        long synced = (long)reader.Within(0, (ulong)written, "an entry is written before it is synced");
        return new(term, round, responder, written, synced) { ContinueAfter = reader.Flag() ? UnpackEntryId(ref reader) : null };
    }

    private static void Pack(ref PackedWriter writer, EntryId id)
    {
        writer.Number(id.Term);
        writer.Number((ulong)id.Index);
    }

    private static EntryId UnpackEntryId(ref PackedReader reader) => new(UnpackTerm(ref reader), UnpackIndex(ref reader));

    private static void Pack(ref PackedWriter writer, Responder responder)
    {
        writer.Fixed(responder.Incarnation);
        writer.Flag(responder.IsRecovering);
        writer.Flag(responder.IsForgetful);
    }

    private static Responder UnpackResponder(ref PackedReader reader)
    {
        var responder = new Responder(reader.Fixed(), reader.Flag()) { IsForgetful = reader.Flag() };
        Fields.Require(responder.Incarnation != 0, "an incarnation is not 0", responder);
        return responder;
    }
}
