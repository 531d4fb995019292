using System.Text.RegularExpressions;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Architecture.Tests;

/// <summary>
/// The core passes on facts, and AkkaKv.Api makes the sentences for users. Sentences of invariants, exceptions and <c>ToString</c> are
/// for developers, and stay beside the code that they are about.
/// </summary>
public sealed partial class CoreTextTests
{
    [Fact]
    public void The_core_has_no_sentences_for_users()
    {
        var found = new List<string>();
        int texts = 0;
        IReadOnlyList<string> repliesOfRedis = SourceTree.CSharpFiles("src/engine/AkkaKv.Core/Commands");
        foreach (string path in SourceTree.CSharpFiles("src/engine/AkkaKv.Core").Except(repliesOfRedis))
        {
            var source = SourceTexts.Of(string.Join('\n', SourceTree.Lines(path)));
            foreach (SourceText text in source.Texts)
            {
                texts++;
                if (Words().Count(text.Value) >= 3 && !source.IsForDevelopers(text))
                    found.Add($"{path}: {text.Value}");
            }
        }

        texts.ShouldBeGreaterThan(100, "the texts are found");
        found.ShouldBeEmpty("declare a reason in AkkaKv.Api/Reasons, or an error beside it");
    }

    [Fact]
    public void The_core_makes_no_reasons_itself()
    {
        Type sentence = typeof(Reason).Assembly.GetType("AkkaKv.Api.Reasons.Sentence", throwOnError: true)!;
        IlReferences.Types(typeof(Actor).Assembly).Where(use => use.To == sentence).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("""Send(to, "The node is busy.");""", false)]
    [InlineData("""Send(to, $"{node} can't be {what} now.");""", false)]
    [InlineData("""string Why() => isBusy ? $"{(isFull ? "The node is full." : "")}" : "";""", false)]
    [InlineData("""Invariant.Require(a < b, $"{a} must be less", b); Send("This is a sentence.");""", false)]
    [InlineData("""Invariant.Require(Is(a), "an a is less than b", (a, "and b is more"));""", true)]
    [InlineData("""_ => throw new InvariantException($"every kind has {a("x")} its rule")""", true)]
    [InlineData("""public override string ToString() => $"{a} of {b} are done now";""", true)]
    [InlineData("""Send(""); // "This is a comment." """, true)]
    public void Sentences_for_users_are_told_from_those_for_developers(string code, bool isAllowed)
    {
        var source = SourceTexts.Of(code);
        source.Texts.ShouldNotBeEmpty();
        source.Texts.All(text => Words().Count(text.Value) < 3 || source.IsForDevelopers(text)).ShouldBe(isAllowed);
    }

    [GeneratedRegex(@"(?<=^|[\s""'(])\p{L}[\p{L}'’-]+(?=$|[\s""'.,;:)!?])")]
    private static partial Regex Words();
}
