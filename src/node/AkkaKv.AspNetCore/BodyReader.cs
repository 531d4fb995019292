using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.AspNetCore;

/// <summary>A request body in memory, or the reason why it was refused.</summary>
/// <param name="Bytes">The body.</param>
/// <param name="Reserved">The bytes that the gate has reserved; the caller releases them after it has used the body.</param>
/// <param name="Problem">The reason for a refusal.</param>
internal readonly record struct RequestBody(byte[] Bytes, long Reserved, ProblemDocument? Problem);

/// <summary>Sets the length of a body from its first piece, or refuses the body before it takes memory.</summary>
internal delegate ProblemDocument? PrefixCheck(ReadOnlySequence<byte> first, ref int? length);

/// <summary>
/// Reads a request body of bounded size within bounded time. Memory is reserved at the gate before it is allocated. It is allocated for
/// the received bytes, not for the announced length.
/// </summary>
internal sealed class BodyReader(RequestGate gate, TimeSpan timeout, TimeProvider clock)
{
    private const int FirstBytes = 16 << 10;
    private const int GrowthFactor = 4;

    private readonly ArrivingBodies arriving = new(clock);

    private int ValueBytesMax => gate.Limits.ValueBytesMax;

    /// <summary>Reads the whole body.</summary>
    public ValueTask<RequestBody> ReadAsync(HttpContext context)
    {
        long? length = context.Request.ContentLength;
        int max = length > ValueBytesMax ? LargerLimitOf(context) : ValueBytesMax;
        if (length > max)
            return Refused(Problems.ValueTooLarge(length, ValueBytesMax));
        if (length == 0)
            return new ValueTask<RequestBody>(new RequestBody([], 0, null));
        return length is { } known && TryReadAtOnce(context.Request.BodyReader, (int)known, out RequestBody body)
            ? new ValueTask<RequestBody>(body)
            : ReadSlowlyAsync(context, new Growing((int?)length, max));
    }

    /// <summary>Reads a body that has its own limit, and announces its length in its first bytes.</summary>
    public ValueTask<RequestBody> ReadMessageAsync(HttpContext context, int bytesMax, PrefixCheck check)
    {
        (PipeReader reader, int? length) = (context.Request.BodyReader, null);
        if (reader.TryRead(out ReadResult first))
        {
            ProblemDocument? refusal = check(first.Buffer, ref length);
            reader.AdvanceTo(refusal is null ? first.Buffer.Start : first.Buffer.End);
            if (refusal is not null)
                return Refused(refusal);
        }

        return length is { } known && TryReadAtOnce(reader, known, out RequestBody body)
            ? new ValueTask<RequestBody>(body)
            : ReadSlowlyAsync(context, new Growing(announced: null, bytesMax) { Check = check });
    }

    // The write of a restore names its original time. It may be larger than the value in it, whose size the node checks later.
    private int LargerLimitOf(HttpContext context)
    {
        if (!context.Request.Headers.ContainsKey(KvHeaders.OriginalTime))
            return ValueBytesMax;
        int max = Math.Max(CopyLimits.PieceBytesOf(ValueBytesMax), KvLimits.StringBytesMaxOf(ValueBytesMax));
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } server && server.MaxRequestBodySize < max)
            server.MaxRequestBodySize = max;
        return max;
    }

    private bool TryReadAtOnce(PipeReader reader, int length, out RequestBody body)
    {
        body = default;
        if (!reader.TryRead(out ReadResult result))
            return false;
        ReadOnlySequence<byte> buffer = result.Buffer;
        if (buffer.Length != length || !gate.TryReserve(length, length))
        {
            reader.AdvanceTo(buffer.Start);
            return false;
        }

        byte[] bytes = GC.AllocateUninitializedArray<byte>(length);
        buffer.CopyTo(bytes);
        reader.AdvanceTo(buffer.End);
        body = new RequestBody(bytes, length, null);
        return true;
    }

    private async ValueTask<RequestBody> ReadSlowlyAsync(HttpContext context, Growing body)
    {
        bool isKept = false;
        using var deadline = new CancellationTokenSource(timeout, clock);
        using var refusal = new CancellationTokenSource();
        using var any = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, refusal.Token, context.RequestAborted);
        var place = arriving.Add(refusal);
        try
        {
            ProblemDocument? problem = await FillAsync(context.Request.BodyReader, body, any.Token);
            isKept = problem is null;
            return new RequestBody(isKept ? body.Exact() : [], isKept ? body.Reserved : 0, problem);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return new RequestBody([], 0, refusal.IsCancellationRequested ? Problems.BodyTooSlow() : Problems.BodyTimeout(timeout));
        }
        finally
        {
            arriving.Remove(place);
            if (!isKept)
                gate.Release(body.Reserved);
        }
    }

    private async ValueTask<ProblemDocument?> FillAsync(PipeReader reader, Growing body, CancellationToken cancellation)
    {
        // After a read that a token has cancelled, the web server cannot drain the body, and resets the connection under the response.
        await using CancellationTokenRegistration wake = cancellation.Register(reader.CancelPendingRead);
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            ReadResult result = await reader.ReadAsync(CancellationToken.None);
            ReadOnlySequence<byte> buffer = result.Buffer;
            ProblemDocument? problem = Take(buffer, body);

            // After a refusal too: the web server reads the rest of the body, so that the connection can be used again.
            reader.AdvanceTo(buffer.End);
            if (problem is not null)
                return problem;
            if (result.IsCompleted || body.Length == body.Announced)
                return null;
        }
    }

    private ProblemDocument? Take(in ReadOnlySequence<byte> received, Growing body)
    {
        if (body.Length == 0 && body.Check?.Invoke(received, ref body.Announced) is { } refusal)
            return refusal;
        if (body.Length + received.Length > body.BytesMax)
            return Problems.ValueTooLarge(null, ValueBytesMax);
        if (!TryMakeRoom(body, body.Length + (int)received.Length))
        {
            arriving.RefuseOldest();
            return Problems.Of(gate.TooManyBytes());
        }

        received.CopyTo(body.Bytes.AsSpan(body.Length));
        body.Length += (int)received.Length;
        return null;
    }

    private bool TryMakeRoom(Growing body, int needed)
    {
        if (needed <= body.Bytes.Length)
            return true;
        int capacity = (int)Math.Min(body.Announced ?? body.BytesMax, Math.Max(FirstBytes, body.Bytes.Length * (long)GrowthFactor));
        capacity = Math.Max(capacity, needed);
        if (!gate.TryReserve(capacity - body.Reserved, body.Announced ?? capacity))
            return false;
        body.Reserved = capacity;
        Array.Resize(ref body.Bytes, capacity);
        return true;
    }

    private static ValueTask<RequestBody> Refused(ProblemDocument problem) => new(new RequestBody([], 0, problem));

    private sealed class Growing(int? announced, int bytesMax)
    {
        public byte[] Bytes = [];

        public int? Announced = announced;

        public PrefixCheck? Check { get; init; }

        public int BytesMax => bytesMax;

        public int Length { get; set; }

        public long Reserved { get; set; }

        public byte[] Exact() => Length == Bytes.Length ? Bytes : Bytes.AsSpan(0, Length).ToArray();
    }
}
