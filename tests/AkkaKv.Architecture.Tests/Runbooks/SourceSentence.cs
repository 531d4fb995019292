using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaKv.Architecture.Tests.Runbooks;

/// <summary>A text as a program prints it: concatenated literals are joined, and each computed part is "…".</summary>
/// <param name="Place">The file's name and the method, as in <c>HealthService.ClockAhead</c>.</param>
internal sealed record SourceSentence(string Place, string Text)
{
    public static IEnumerable<SourceSentence> Of(string file, string source) => CSharpSyntaxTree.ParseText(source).GetRoot()
        .DescendantNodes(node => !IsText(node))
        .Where(IsText)
        .Select(node => new SourceSentence(
            $"{Path.GetFileNameWithoutExtension(file)}.{node.FirstAncestorOrSelf<MethodDeclarationSyntax>()?.Identifier}", TextOf(node)));

    private static bool IsText(SyntaxNode node) =>
        node.Kind() is SyntaxKind.StringLiteralExpression or SyntaxKind.InterpolatedStringExpression
        || (node.IsKind(SyntaxKind.AddExpression) && node.ChildNodes().Any(IsText));

    private static string TextOf(SyntaxNode node) => node switch
    {
        LiteralExpressionSyntax literal => literal.Token.ValueText,
        InterpolatedStringTextSyntax part => part.TextToken.ValueText,
        InvocationExpressionSyntax { ArgumentList.Arguments: [.., { Expression: InterpolatedStringExpressionSyntax text }] } => TextOf(text),
        _ => IsText(node) ? string.Concat(node.ChildNodes().Select(TextOf)) : "…",
    };
}
