using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Structures;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

/// <summary>Each request has the next version, and is 10 ms later.</summary>
public sealed class TagChangesTests
{
    private static readonly NameRetention Minute = new(Catalog: 5, Millis: 60_000);

    private RegisterContent _content = RegisterContent.Empty;
    private long _version;

    [Fact]
    public void A_copy_that_reads_only_the_named_keys_equals_its_tag()
    {
        string[] names = [.. Enumerable.Range(0, 12).Select(static number => $"{{t}}{number}".PadRight(number == 0 ? 2000 : 0, 'x'))];
        for (int seed = 0; seed < 20; seed++)
        {
            (var random, Dictionary<string, long> copy, long since, _content) = (new Random(seed), [], 0, RegisterContent.Empty);
            for (int round = 0; round < 30; round++)
            {
                for (int write = random.Next(4); write > 0; write--)
                    Run(Minute, [.. random.GetItems(names, random.Next(1, 4)).Select(name => AnyWrite(random, name))]);

                (string[] changed, since) = ChangesSince(since);
                foreach (string name in changed)
                    copy[name] = VersionOf(name);

                names.Select(name => copy.GetValueOrDefault(name)).ShouldBe(names.Select(VersionOf), $"seed {seed}, round {round}");
            }
        }
    }

    [Fact]
    public void A_removed_name_stays_for_its_time_and_no_client_sees_it()
    {
        Run(Minute, Put("1", "{t}a"), Step(StepKind.Delete, "{t}a"));
        _version += 5_990;
        ChangesSince(0).Names.ShouldBe(["{t}a"]);
        Run(Minute, Step(StepKind.Keys, "{t}")).Value.Steps[0].Keys.ShouldBeEmpty();

        _version += 10;

        ChangesSince(0).Names.ShouldBeEmpty();
        _content.ToValue(Owner.Start).IsTombstone.ShouldBeTrue();
    }

    [Fact]
    public void A_request_from_a_node_whose_clock_is_behind_does_not_shorten_that_time()
    {
        Run(Minute with { NowMillis = Owner.Start + 3_600_000 }, Put("1", "{t}a"), Step(StepKind.Delete, "{t}a"));

        _version += 360_000;

        ChangesSince(0).Names.ShouldBe(["{t}a"]);
    }

    [Theory]
    [InlineData(4, 1)]
    [InlineData(6, 0)]
    public void A_member_without_the_history_leaves_a_name_unless_its_settings_are_newer(long catalog, int names)
    {
        Run(new NameRetention(Catalog: 4, Millis: 0), Put("1", "{t}a"));
        (_, long since) = ChangesSince(0);

        Run(new NameRetention(catalog, Millis: 0), Step(StepKind.Delete, "{t}a"));

        ChangesSince(since).Names.Length.ShouldBe(names);
    }

    [Fact]
    public void A_member_with_older_settings_than_the_watcher_refuses_its_read() =>
        Run(new NameRetention(Catalog: 4, Millis: 0), QueryOf(since: 0)).Error.ShouldNotBeNull().Retryable.ShouldBeTrue();

    private static StrongStep QueryOf(long since) =>
        Step(StepKind.Keys, "{t}") with { Part = new TagChanges(since, Minute.Catalog, After: default).ToQuery() };

    private StrongStep AnyWrite(Random random, string name) => random.Next(7) switch
    {
        < 2 => Step(StepKind.Delete, name),
        2 => Step(StepKind.Delete, name) with { FencingToken = 1 },
        3 => Put("soon", name) with { ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(Owner.Start + (10 * _version) + 35) },
        4 => Put("""{"l":[0]}""", name) with { ContentType = ContentTypes.Structured },
        _ => Put(new string('v', random.Next(1500)), name),
    };

    private long VersionOf(string name) => _content.KeyOf(Encoding.ASCII.GetBytes(name))?.Version ?? 0;

    private (string[] Names, long Version) ChangesSince(long since)
    {
        StepResult found = Run(Minute, QueryOf(since)).Value.Steps[0];
        return ([.. found.Keys.Select(static name => Encoding.ASCII.GetString(name.Span))], found.Version);
    }

    private KvResult<StrongResult> Run(NameRetention retention, params StrongStep[] steps)
    {
        var call = new RegisterRequest(StoreKey.Of(Bucket, "{t}"u8), new(Bucket, steps), Owner.Start + (10 * ++_version), false)
        {
            Retention = retention,
        };
        var change = new RegisterChange(_content, call, _version, new LockRules(_ => default), valueBytesMax: 1 << 20);
        KvResult<StrongResult> result = change.Run();
        _content = change.Content;
        return result;
    }
}
