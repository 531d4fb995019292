using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Strong;

namespace AkkaKv.Extensions.Ids;

/// <summary>Reserves blocks of numbers by compare-and-set on a strong key. A write with an unknown outcome leaves at most a gap.</summary>
internal sealed class StrongSequence(IStrongBucket bucket, string name, int blockSize, long startsAt)
{
    /// <summary>The pauses grow to a second, which spreads some hundred processes that start together.</summary>
    private const int TriesMax = 32;

    private long _reserved;

    public async Task<long[]> ReserveAsync()
    {
        for (int tries = 1; tries <= TriesMax; tries++)
        {
            StepResult read = (await bucket.GetAsync(name).ConfigureAwait(false)).Value;
            long last = Math.Max(LastOf(read), startsAt - 1);

            // A sequence that went back gets no block. If most of its copies were lost, this write fails and makes it skip a gap.
            bool wentBack = last < _reserved;
            byte[] next = Encoding.UTF8.GetBytes(checked(last + (wentBack ? 0 : blockSize)).ToString(CultureInfo.InvariantCulture));
            KvResult<StrongResult> written = await bucket.PutAsync(name, next, read.Version).ConfigureAwait(false);
            if (written.Error is not { Outcome: KvOutcome.Indeterminate } && written.Value.Succeeded)
            {
                if (wentBack)
                    throw Unavailable($"went back from {_reserved} to {last}, so its numbers would repeat");
                _reserved = last + blockSize;
                return [.. Enumerable.Range(1, blockSize).Select(offset => last + offset)];
            }

            await Task.Delay(Random.Shared.Next(tries * tries)).ConfigureAwait(false);
        }

        throw AkkaKvException.From(new KvError(
            KvErrorCode.Busy, $"No block of the sequence {name} was reserved in {TriesMax} tries. Use larger blocks.", Retryable: true));
    }

    private long LastOf(StepResult read)
    {
        if (read.Version == 0)
            return 0;
        return long.TryParse(read.Value.Span, CultureInfo.InvariantCulture, out long last) ? last : throw Unavailable("holds no number");
    }

    private AkkaKvException Unavailable(string problem) => AkkaKvException.From(new KvError(
        KvErrorCode.IdsUnavailable, $"The sequence {name} {problem}. Write a number above all reserved ones to its key, as text."));
}
