using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaKv.Architecture.Tests;

/// <summary>The tests that the manual cites as the proof of a guarantee run with every commit.</summary>
public sealed class TierTests
{
    private static readonly IReadOnlyList<string> TestFiles = SourceTree.CSharpFiles("tests");

    public static TheoryData<string> CitedClasses() =>
    [
        .. Regex.Matches(string.Join('\n', SourceTree.Lines("docs/concepts/guarantees.md")), @"(?<=`)\w+(Tests|Specs?)(?=`)")
            .Select(name => name.Value).Distinct(),
    ];

    [Theory]
    [MemberData(nameof(CitedClasses))]
    public void A_class_that_the_guarantees_cite_has_a_test_outside_the_full_tier(string name)
    {
        string[] files = [.. TestFiles.Where(file => Path.GetFileNameWithoutExtension(file) == name)];

        files.ShouldNotBeEmpty();
        files.Where(file => !HasTestOutsideFullTier(file, name)).ShouldBeEmpty();
    }

    private static bool HasTestOutsideFullTier(string file, string name)
    {
        ClassDeclarationSyntax type = Parse(file).DescendantNodes().OfType<ClassDeclarationSyntax>()
            .Single(type => type.Identifier.Text == name);
        string project = string.Join('/', file.Split('/')[..2]);
        string inherited = $"{type.AttributeLists}"
            + string.Concat(TestFiles.Where(other => other == $"{project}/Assembly.cs").Select(other => $"{Parse(other).AttributeLists}"));
        return type.Members.Select(member => $"{member.AttributeLists}")
            .Where(attributes => Regex.IsMatch(attributes, @"\[\w*(Fact|Theory)"))
            .Select(attributes => attributes + inherited)
            .Any(attributes => attributes.Contains("Tier.Quick", StringComparison.Ordinal)
                || !attributes.Contains("Tier.Full", StringComparison.Ordinal));
    }

    private static CompilationUnitSyntax Parse(string file) =>
        SyntaxFactory.ParseCompilationUnit(string.Join('\n', SourceTree.Lines(file)));
}
