using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Tests.Pages.EntryTreeTests;

namespace AkkaKv.Core.Tests.Pages;

/// <summary>Three replicas write in both layers. Their changes are lost, repeated and reordered; their twins merge whole lists.</summary>
public sealed class DeltaTwinTests
{
    [Theory]
    [InlineData(6, 150)]
    [InlineData(150, 15)]
    public void Changes_have_the_effect_of_whole_merges_and_merges_keep_their_laws(int runMax, ulong seeds)
    {
        int applied = 0;
        for (ulong seed = 1; seed <= seeds; seed++)
        {
            (var random, IPageSource pages) = (new RandomSource(seed), TinyPages());
            (SiblingSet Set, Twin Twin)[] replicas = [.. Enumerable.Repeat((SiblingSet.Empty, new Twin(VersionVector.Empty, [], [])), 3)];
            List<(ReadOnlyMemory<byte> Change, SiblingSet Set, Twin Twin)> sent = [];
            for (ulong step = 1; step <= 60; step++)
            {
                int at = random.Next(3);
                (SiblingSet set, Twin twin) = replicas[at];
                if (sent.Count == 0 || random.Next(3) == 0)
                {
                    // A long mask also covers the entries of other primaries, so long runs have one primary.
                    bool isOrdered = random.Next(3) == 0 && (at == 0 || runMax < Masks.NamedMax);
                    (set, twin) = Write(set, twin, new Dot(isOrdered ? OrderBallot.Writer : (ulong)at + 5, step), random, runMax);
                    set = set.IsPaged ? set : set.With(set.StoredEntries.CopyTo(pages));
                    sent.Add((ObjectHead.EncodeChange(replicas[at].Set, set), set, twin));
                }
                else
                {
                    var message = sent[^(1 + random.Next(Math.Min(4, sent.Count)))];
                    ObjectHead.TryDecode(message.Change, out ObjectHead head).ShouldBeTrue();
                    SiblingSet? resolved = head.IsPaged ? Deltas.Resolve(set, head) : null;
                    applied += resolved is not null && !set.Seen.Covers(head.Seen) ? 1 : 0;
                    (set, twin) = (set.Merge(resolved ?? message.Set), twin.Merge(message.Twin));
                    HashOf(set).ShouldBe(HashOf(message.Set.Merge(replicas[at].Set)), $"seed {seed}, step {step}");
                    set.Includes(message.Set).ShouldBeTrue($"seed {seed}, step {step}");
                }

                TextOf(set.Values.ToArray()).ShouldBe(TextOf(twin.Visible), $"seed {seed}, step {step}");
                replicas[at] = (set, twin);
            }

            (SiblingSet a, SiblingSet b, SiblingSet c) = (replicas[0].Set, replicas[1].Set, replicas[2].Set);
            HashOf(a.Merge(b).Merge(c)).ShouldBe(HashOf(a.Merge(c.Merge(b)).Merge(a)), $"seed {seed}");
        }

        applied.ShouldBeGreaterThan((int)seeds);
    }

    private static ulong HashOf(SiblingSet set) => StableHash.Of(SiblingSetCodec.EncodeWhole(set).Span);

    private static (SiblingSet, Twin) Write(SiblingSet set, Twin twin, Dot dot, RandomSource random, int runMax)
    {
        int start = random.Next(set.Count + 1);
        List<RankRange> removed = RankRange.Union([new(start, Math.Min(set.Count, start + random.Next(runMax)))]);
        VersionedValue[] added = [.. Enumerable.Range(random.Next(3 * runMax), 1 + random.Next(runMax)).Select(name => EntryOf((name * 64) + (int)dot.Counter, dot))];
        var changed = new SiblingSet(set.Seen.With(dot), [], set.Entries.Splice(removed, added));
        return (dot.Writer == OrderBallot.Writer ? Layers.AfterOrdered(set, changed, dot) : Layers.AfterUnordered(set, changed, dot, VersionVector.Empty),
            twin.Write(dot, [.. removed.SelectMany(run => twin.Visible.Take(run.Start..run.End))], added));
    }

    /// <param name="Masked">The values that one layer has removed from the other.</param>
    private sealed record Twin(VersionVector Seen, HashSet<VersionedValue> Values, HashSet<VersionedValue> Masked)
    {
        public IEnumerable<VersionedValue> Visible => Values.Except(Masked).Order(VersionedValue.Order);

        private ulong Ballot => Seen.CounterOf(OrderBallot.Writer);

        public Twin Write(Dot dot, VersionedValue[] removed, VersionedValue[] added)
        {
            ILookup<bool, VersionedValue> isOwn = removed.ToLookup(one => one.IsOrdered == (dot.Writer == OrderBallot.Writer));
            return new Twin(Seen.With(dot), [.. Values.Except(isOwn[true]), .. added], [.. Masked, .. isOwn[false]]);
        }

        public Twin Merge(Twin other) => other.Ballot > Ballot ? other.Merge(this) : new(
            Seen.Join(other.Seen),
            [
                .. Values.Where(one => one.IsOrdered || other.Values.Contains(one) || !other.Seen.Covers(one.Dot)),
                .. other.Values.Where(one => !Seen.Covers(one.Dot)),
            ],
            [.. Masked, .. other.Masked.Where(static one => one.IsOrdered)]);
    }
}
