using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed partial class KeyTreeTests
{
    private const int CommitStep = 4;

    [Fact]
    public void An_upload_among_other_writes_acts_like_one_put_at_its_commit()
    {
        StrongStep[] reads = [.. Names.Select(name => Step(StepKind.Get, name)), Step(StepKind.Keys, "{t}")];
        StrongStep whole = Put("[2,3]", Names[0]) with { ContentType = ContentTypes.Structured };
        for (int seed = 0; seed < 30; seed++)
        {
            RegisterContent twin = RegisterContent.Empty, content = twin;
            for ((var random, int version, int sent) = (new Random(seed), 1, 0); version <= 80; version++)
            {
                if (random.Next(2) == 0)
                {
                    // Some steps are repeated.
                    bool isNew = sent == 0 || random.Next(3) > 0;
                    (int id, int number) = Math.DivRem(isNew ? sent++ : sent - 1, CommitStep + 1);
                    Run(ref content, version, [UploadOf(Names[0], id, number)]).ShouldMatch(@"^\d");
                    Run(ref twin, version, isNew && number == CommitStep ? [whole] : reads);
                }
                else
                {
                    (string? command, StrongStep step) = (random.Next(2) == 0 ? random.GetItems(Commands, 1)[0] : null, StepOf(random, Names[random.Next(2)]));
                    Compare(version, [step], command);
                }

                Compare(version, reads, command: null);
            }

            void Compare(int version, StrongStep[] steps, string? command) => Untimed(Run(ref content, version, steps, command))
                .ShouldBe(Untimed(Run(ref twin, version, steps, command)), $"seed {seed}, version {version}");
        }

        // An uploaded value keeps the time of its original write.
        static string Untimed(string results) => Regex.Replace(results, @"(?<=\+json) \S+", "");
    }

    [Theory]
    [InlineData(1, CommitStep, 5)]
    [InlineData(2, 3, 5)]
    [InlineData(1, 3, 40_000)]
    public void A_step_after_a_gap_or_of_another_upload_or_after_a_long_pause_is_refused(int id, int number, long version)
    {
        RegisterContent content = Uploaded(steps: 3, old: "old");

        Run(ref content, version, [UploadOf("k", id, number)]).ShouldContain("Write it again");

        Run(ref content, 40_001, [Step(StepKind.Get, "k")]).ShouldStartWith("1 old");
        (content.Tree.SpareOf("k"u8.ToArray()).Count, content.Tree.UploadOf("k"u8.ToArray())).ShouldBe((0, null));
    }

    [Fact]
    public void An_abandoned_upload_is_not_listed_and_lets_its_register_expire()
    {
        RegisterContent content = Uploaded(steps: 3, old: null);

        content.Names.ShouldBeEmpty();
        IndexStates.Of(StoreKey.Of(Bucket, "k"u8), SetOf(content, 4)).Presence.ShouldBe(Presence.Unsure);
        content.ToValue(0).ExpiresAtMillis.ShouldBe(content.Tree.UploadOf("k"u8.ToArray())!.EndMillis);
    }

    [Fact]
    public void The_bytes_of_an_upload_never_change() =>
        Convert.ToBase64String(SiblingSetCodec.Encode(SetOf(Uploaded(steps: 2, old: null), 3)).Span).ShouldBe(
            "AwMBAAAAAAAAAAECAAAAAAAAAAMC/////////wMHAQMCAFBcGKMBAAD+42AYowEAAAUCAAAAAAIDEAIBbAAAAAAAAAAACAAB/seDw7E0AgIQBgFsAWsBZwAA"
            + "AAAAAAAAAAIDEAkBbAFrAWwAAWwBAAAAAAAAAAACAxAKAWwBawFsAQIBaAAAAAAAAAAACgEAAAAAAAAAAQECAxMKAWwBawFsAQIBeAAAAAAAAAAA/uNgGKMB"
            + "AAAAAgMTAgF4AAAAAAAAAAD+42AYowEAAAA=");

    private static RegisterContent Uploaded(int steps, string? old)
    {
        RegisterContent content = RegisterContent.Empty;
        if (old is not null)
            Run(ref content, 1, [Put(old, "k")]);
        for (int number = 0; number < steps; number++)
            Run(ref content, 2 + number, [UploadOf("k", id: 1, number)]);
        return content;
    }

    // The steps of the list [2,3].
    private static StrongStep UploadOf(string name, int id, int number)
    {
        string json = number == 1 ? "[]" : $$"""[{"op":"push","path":"","values":[{{number}}]}]""";
        var step = new UploadStep(number switch { 0 => UploadVerb.Begin, CommitStep => UploadVerb.Commit, _ => UploadVerb.Add }, (ulong)id, number)
        {
            Content = new ValueContent(Encoding.ASCII.GetBytes(json), number == 1 ? ContentTypes.Structured : ContentTypes.Update, 1),
        };
        return Put("", name) with { Value = step.ToPut().Value, ContentType = ContentTypes.Update };
    }
}
