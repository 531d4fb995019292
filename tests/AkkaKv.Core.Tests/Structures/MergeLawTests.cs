using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Core.Structures;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>The laws of a lattice, for the states of random histories with every operation on every nesting of types.</summary>
public sealed class MergeLawTests
{
    private const int Seeds = 200;
    private const int Steps = 120;

    // P is a path, V a value and N an index.
    private static readonly string[] Forms = """
        'add','path':P,'value':V|'remove','path':P|'replace','path':P,'value':V|'move','from':P,'path':P|'copy','from':P,'path':P|
        'set','path':P,'value':V|'merge','path':P,'value':V|'unset','path':P|'increment','path':P,'by':N|'reset','path':P|
        'include','path':P,'values':['N']|'exclude','path':P,'values':['N']|'enable','path':P|'disable','path':P|
        'push','path':P,'values':[V,V]|'push','path':P,'values':[V],'front':true|'pop','path':P|'move','from':'/l/N','path':'/l/N'|
        'splice','path':'/l','length':N,'ranges':[[0,1,V]]|'expire','path':P,'ttl':'2s'|'expire','path':P,'ttl':null
        """.Split('|', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["P"] = ["'/a'", "'/a/a'", "'/a/0'", "'/l'", "'/l'", "'/l/0'", "'/l/1'", "'/l/0/a'", "'/l/0/0'"],
        ["V"] = ["1", "'text'", "[1,[2]]", "{'a':{'$counter':2}}", "{'a':[{'$set':['1']}]}", "{'$flag':true}", "{'a':null}"],
        ["N"] = ["0", "1", "2"],
    };

    [Fact]
    public void Merging_is_commutative_associative_idempotent_and_monotone()
    {
        var accepted = new HashSet<string>(StringComparer.Ordinal);
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            SiblingSet[] states = [.. StatesOf(random, accepted)];
            for (int round = 0; round < 10; round++)
            {
                (SiblingSet a, SiblingSet b, SiblingSet c) = (states[random.Next(Steps)], states[random.Next(Steps)], states[random.Next(Steps)]);
                AreSame(a.Merge(b), b.Merge(a)).ShouldBeTrue($"seed {seed}");
                AreSame(a.Merge(b).Merge(c), a.Merge(b.Merge(c))).ShouldBeTrue($"seed {seed}");
                AreSame(a.Merge(a), a).ShouldBeTrue($"seed {seed}");
                a.Merge(b).Includes(a).ShouldBeTrue($"seed {seed}");
                a.Includes(b).ShouldBe(AreSame(a.Merge(b), a), $"seed {seed}");
                (VersionHash.Of(a) == VersionHash.Of(b)).ShouldBe(AreSame(a, b), $"seed {seed}");
            }
        }

        Forms.Except(accepted).ShouldBeEmpty("every operation must have taken effect");
    }

    [Fact]
    public void Every_write_has_the_same_effect_in_tiny_pages()
    {
        for (int seed = 0; seed < Seeds / 5; seed++)
        {
            StatesOf(new Random(seed), [], (write, before, expected) =>
            {
                SiblingSet paged = CountedPages.InTinyPages(before);
                _ = paged.Entries.Index;
                WriteEffect effect = write.ApplyTo(paged);
                Facts(effect, effect.Set.Entries).ShouldBe(Facts(expected, expected.Set.Entries.CopyTo(null)), $"seed {seed}");
            }).Count().ShouldBe(Steps);
        }

        // One index has followed the change, and the other is built from nothing.
        static object Facts(WriteEffect effect, EntryTree entries) =>
            (effect.Refusal?.Detail, Owner.Text(effect.Results), entries.Digest, entries.Index.Digest);
    }

    // Updates have ids that repeat, and the contexts of old reads. Many are refused, for example for a path that does not exist.
    private static IEnumerable<SiblingSet> StatesOf(Random random, HashSet<string> accepted, Action<StructuredWrite, SiblingSet, WriteEffect>? onWrite = null)
    {
        Owner[] owners = [new(1) { OnWrite = onWrite }, new(2) { OnWrite = onWrite }, new(3) { OnWrite = onWrite }];
        VersionVector?[] reads = [null, null, null];
        for (int step = 0; step < Steps; step++)
        {
            int at = random.Next(3);
            (Owner owner, SiblingSet before) = (owners[at], owners[at].Set);
            owner.Now += random.Next(500);
            if (random.Next(3) == 0)
            {
                owner.Merge(owners[random.Next(3)].Set);
                reads[at] = owner.Set.Seen;
            }
            else
            {
                string form = random.GetItems(Forms, 1)[0], id = random.Next(4) == 0 ? $"'id':'{random.Next(20)}'," : "";
                string operation = Regex.Replace(form, "[PVN]", letter => random.GetItems(Choices[letter.Value], 1)[0]);
                var put = new PutRequest(Owner.Bytes($"{{{id}'operations':[{{'op':{operation}}}]}}"), ContentTypes.Update);
                if (owner.Write(put, random.Next(3) == 0 ? reads[at] : null).Refusal is null && id.Length == 0)
                    accepted.Add(form);
            }

            owner.Set.Includes(before).ShouldBeTrue();
            yield return owner.Set;
        }

        Array.ForEach(owners, owner => owner.Now = owners[0].Now);
        Owner.Sync(owners);
    }

    private static bool AreSame(SiblingSet left, SiblingSet right) =>
        SiblingSetCodec.Encode(left).Span.SequenceEqual(SiblingSetCodec.Encode(right).Span);
}
