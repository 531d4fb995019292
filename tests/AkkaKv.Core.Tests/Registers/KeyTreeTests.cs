using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Structures;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

/// <summary>The twin of a register with a tree lists all its keys, as earlier releases do.</summary>
public sealed partial class KeyTreeTests
{
    private static readonly string[] Commands =
        ("rpush k a b;lpush k c;lpop k;lrange k 0 -1;hset k a 1;hincrby k n 2;hpexpire k 25 fields 1 a;hgetall k;incr k;get k;zadd k 2 a 1 b;"
            + "zpopmin k;del k;pexpire k 45;persist k;pttl k;type k").Split(';');

    private static readonly string[] Updates =
    [
        "'push','path':'/l','values':[1,2]", "'push','path':'/l','values':[3],'front':true", "'move','from':'/l/0','path':'/l/-'",
        "'increment','path':'/n'", "'set','path':'','value':{}", "'unset','path':''", "'expire','path':'','ttl':'35ms'",
    ];

    private static readonly string[] Names = ["{t}a", "{t}b", "{t}\u0001"];

    [Fact]
    public void Keys_in_a_tree_give_the_results_of_those_that_an_earlier_release_has_listed()
    {
        for (int seed = 0; seed < 60; seed += 2)
        {
            (var random, RegisterContent twin, RegisterContent content) = (new Random(seed), RegisterContent.Empty, RegisterContent.Empty);
            for (int version = 1; version <= 60; version++)
            {
                string? command = random.Next(2) == 0 ? random.GetItems(Commands, 1)[0] : null;
                StrongStep[] steps = [.. random.GetItems(Names, command is null ? random.Next(1, 4) : 1).Select(name => StepOf(random, name))];
                twin = Listed(twin);

                Run(ref content, version, steps, command).ShouldBe(Run(ref twin, version, steps, command), $"seed {seed}, version {version}");
                steps = [.. Names.Select(name => Step(StepKind.Get, name)), Step(StepKind.Keys, "{t}")];
                Run(ref content, version, steps).ShouldBe(Run(ref twin, version, steps), $"seed {seed}, after version {version}");
            }
        }

        static RegisterContent Listed(RegisterContent content) => content with
        {
            Keys = [.. content.Keys, .. content.Tree.Names().Select(name => content.KeyOf(name)!).Select(AsJson)],
            Tree = Names.Select(Owner.Bytes).Aggregate(KeyTree.Empty, (tree, name) =>
                content.Tree.UploadOf(name) is { } fence ? tree.WithUpload(name, fence, new Dot(OrderBallot.Writer, 1)) : tree),
        };

        static KeyEntry AsJson(KeyEntry key) => new(key.Name, key.Version, key.FencingToken, key.Render());
    }

    [Fact]
    public void A_write_to_one_of_many_keys_changes_only_its_entries()
    {
        RegisterContent content = RegisterContent.Empty;
        Run(ref content, 1, [.. Enumerable.Range(0, 2000).Select(number => Put(new string('v', 300), $"{{t}}{number}"))]);
        Run(ref content, 2, [Put("", "{t}list")], "rpush k" + string.Concat(Enumerable.Repeat(" e", 2000)));
        EntryTree before = content.Tree.Entries;

        Run(ref content, 3, [Put("", "{t}list")], "rpush k x").ShouldContain(":2001");
        Run(ref content, 4, [Put("", "{t}7")], "expire k 100");

        content.Tree.Entries.ToArray(TreeDiff.Of(before, content.Tree.Entries).Added).Sum(EntryNode.BytesOf).ShouldBeLessThan(300);
        content.ToValue(0).Payload.Length.ShouldBeLessThan(10);
    }

    [Fact]
    public void A_merge_takes_all_keys_from_the_later_ballot()
    {
        RegisterContent earlier = RegisterContent.Empty, later = earlier;
        Run(ref earlier, 1, [Put("")], "rpush k lost");
        Run(ref later, 2, [Put("plain")]);

        SiblingSet merged = SetOf(earlier, 1).Merge(SetOf(later, 2));

        SiblingSetCodec.Encode(merged).ToArray().ShouldBe(SiblingSetCodec.Encode(SetOf(later, 2)).ToArray());
    }

    [Fact]
    public void The_bytes_of_a_register_with_a_tree_never_change()
    {
        RegisterContent content = RegisterContent.Empty;
        Run(ref content, 1, [Put("", "a")], "sadd k m");
        Run(ref content, 2, [Put("", "b")], "set k v px 5");

        Convert.ToBase64String(SiblingSetCodec.Encode(SetOf(content, 2)).Span).ShouldBe(
            "AwMBAAAAAAAAAAECAAAAAAAAAAIC/////////wIIAQIAAFBcGKMBAAAFAgAAAAACAhACAWwAAAAAAAAAAAgBAZmg8cKxNAIBEAYBbAFhAWgAAAAAAAAAADAB"
            + "AQCKoPHCsTQmYXBwbGljYXRpb24vdm5kLmFra2Frdi5zdHJ1Y3R1cmVkK2pzb24CARAJAWwBYQFsAAFzClBcGKMBAAAAAgEQCwFsAWEBbAABcwFtClBcGKMB"
            + "AAAAAgIQBgFsAWIBYgAAAAAAAAAAAXYCAhAGAWwBYgFoAAAAAAAAAAAKAQIAlKDxwrE0AAICEwYBbAFiAXgAAAAAAAAAABlQXBijAQAAAA==");
    }

    private static StrongStep StepOf(Random random, string name) => random.Next(8) switch
    {
        0 => Step(StepKind.Delete, name),
        1 => Put(new string('v', random.Next(3000)), name) with { FencingToken = random.Next(1, 3) },
        2 => Put("""{"l":[0]}""", name) with { ContentType = ContentTypes.Structured },
        _ => Put($"[{{'op':{random.GetItems(Updates, 1)[0]}}}]".Replace('\'', '"'), name) with { ContentType = ContentTypes.Update },
    };

    private static SiblingSet SetOf(RegisterContent content, long version) =>
        new RegisterState(1, (ulong)version, content.ToValue(Owner.Start)) { Entries = content.Tree.Entries }.ToSet();

    // Every content passes through the codec.
    private static string Run(ref RegisterContent content, long version, StrongStep[] steps, string? command = null)
    {
        var call = new RegisterRequest(StoreKey.Of(Bucket, "{t}"u8), new(Bucket, steps), Owner.Start + (10 * version), false)
        {
            Operation = command is null ? null : OrderWorld.CommandOf(command),
        };
        var locks = new LockRules(_ => default);
        (RegisterChange change, RegisterCommands commands) = (new(content, call, version, locks, 1 << 20), new(content, [call], version, locks, 1 << 20));
        KvResult<StrongResult> result = command is null ? change.Run() : commands.Run(new RandomSource(1), 1)[0];
        SiblingSetCodec.TryDecode(SiblingSetCodec.Encode(SetOf(command is null ? change.Content : commands.Content, version)), out SiblingSet stored)
            .ShouldBeTrue();
        content = RegisterState.Of(stored).Decode()!;
        return result.Error?.Detail ?? string.Join("; ", result.Value.Steps.Select(step => $"{step.Version} {Owner.Text(step.Value)} {step.ContentType} "
            + $"{step.WrittenAt:O} {step.ExpiresAt:O} {string.Concat(step.Keys.Select(Owner.Text).Order(StringComparer.Ordinal))}"));
    }
}
