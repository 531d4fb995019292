using System.Reflection;
using System.Text.RegularExpressions;
using AkkaKv.Api.Reasons;
using AkkaKv.Wire.Codec;
using Google.Protobuf;

namespace AkkaKv.Wire.Tests.Codec;

/// <summary>Reasons are declared once, and nodes of all releases understand those of each other.</summary>
public sealed partial class ReasonTests
{
    private static readonly MethodInfo[] Declared =
    [
        .. typeof(Reason).Assembly.GetTypes()
            .Where(type => type.Namespace == typeof(Reason).Namespace && type is { IsAbstract: true, IsSealed: true } && type != typeof(ReasonTable))
            .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.DeclaredOnly))
            .Where(method => method.ReturnType == typeof(Reason)),
    ];

    [Fact]
    public void Every_reason_is_a_sentence_with_all_its_facts()
    {
        Declared.Length.ShouldBeGreaterThan(100);
        foreach (MethodInfo method in Declared)
        {
            object[] facts = FactsOf(method);
            Reason reason = Make(method, facts);
            string name = $"{method.DeclaringType!.Name}.{method.Name}: {reason}";
            ReasonPart part = reason.Parts.ShouldHaveSingleItem(name);
            part.Kind.ShouldBe(method.Name);
            part.Facts.Distinct().ShouldBe(facts, name);
            Sentences().IsMatch(reason.Text).ShouldBeTrue($"a sentence begins with a capital letter or a fact and ends with a dot. {name}");
        }
    }

    [Fact]
    public void The_reader_makes_its_own_sentence_of_the_facts()
    {
        foreach (MethodInfo method in SentKinds)
        {
            Reason reason = Make(method, FactsOf(method));
            V1.EpochWork sent = Sent(reason);
            sent.Waiting = "A text of another release.";
            Read(sent.ToByteArray()).Text.ShouldBe(reason.Text);
        }
    }

    [Fact]
    public void The_text_of_an_older_node_is_shown_as_it_is()
    {
        var sent = new Frozen2.EpochWork { Waiting = "waits for hints of node-2 (1) to be delivered" };
        Read(sent.ToByteArray()).Text.ShouldBe(sent.Waiting);
        Read(new Frozen2.EpochWork().ToByteArray()).IsNone.ShouldBeTrue();
    }

    [Fact]
    public void An_older_node_receives_the_text()
    {
        var reason = Reason.Join(TransferReasons.CopyWaiting(3, 12), NodeReasons.Busy("node-2"));
        Frozen2.EpochWork.Parser.ParseFrom(Sent(reason).ToByteArray()).Waiting
            .ShouldBe("The copy of partition 3 has waited for 12 s. node-2 is busy.");
    }

    [Theory]
    [InlineData("NotInventedYet", "node-2")]
    [InlineData(nameof(NodeReasons.Busy), "node-2", "another fact")]
    [InlineData(nameof(NodeReasons.Busy))]
    public void A_reason_that_only_a_newer_node_knows_is_shown_as_its_text(string kind, params string[] facts)
    {
        V1.EpochWork sent = Sent(NodeReasons.Busy("node-1"));
        sent.Waiting = "A text of a newer release.";
        sent.Reasons.Add(new V1.Reason { Kind = kind, Facts = { facts.Select(fact => new V1.Fact { Text = fact }) } });
        Read(sent.ToByteArray()).Text.ShouldBe(sent.Waiting);
    }

    [Fact]
    public void Long_lists_travel_as_text()
    {
        string[] names = [.. Enumerable.Range(0, 65).Select(i => $"node-{i}")];
        V1.EpochWork sent = Sent(TransferReasons.HintsLeft("a", 1, names, 2));
        sent.Reasons.ShouldBeEmpty();
        Read(sent.ToByteArray()).Text.ShouldContain("node-9 and 55 more");
    }

    private static Reason Make(MethodInfo method, object[] facts) => (Reason)method.Invoke(null, facts)!;

    private static IEnumerable<MethodInfo> SentKinds => new[] { typeof(NodeReasons), typeof(TransferReasons), typeof(ComparisonReasons) }
        .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.DeclaredOnly));

    private static object[] FactsOf(MethodInfo method) => [.. method.GetParameters().Select((parameter, i) =>
        parameter.ParameterType == typeof(string) ? $"Text{i}"
        : parameter.ParameterType == typeof(long) ? 100L + i
        : parameter.ParameterType == typeof(double) ? 0.5 + i
        : (object)new[] { $"Left{i}", $"Right{i}" })];

    private static V1.EpochWork Sent(Reason reason) => new() { Waiting = ReasonFields.TextOf(reason), Reasons = { ReasonFields.ToProto(reason) } };

    private static Reason Read(byte[] sent)
    {
        V1.EpochWork work = V1.EpochWork.Parser.ParseFrom(sent);
        return ReasonFields.FromProto(work.Waiting, work.Reasons);
    }

    [GeneratedRegex(@"^[\p{Lu}0-9]((?!\. \p{Ll}|  ).)*\.$")]
    private static partial Regex Sentences();
}
