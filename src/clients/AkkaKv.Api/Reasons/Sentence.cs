using System.Runtime.CompilerServices;
using System.Text;

namespace AkkaKv.Api.Reasons;

/// <summary>
/// An interpolated string that keeps its facts beside its text. Other types than those below do not compile, because nodes could not
/// send them to each other.
/// </summary>
[InterpolatedStringHandler]
internal sealed class Sentence(int literalLength, int factCount)
{
    /// <summary>Longer lists are cut, so that a sentence stays readable.</summary>
    private const int ListedMax = 10;

    private readonly StringBuilder _text = new(literalLength + (16 * factCount));
    private readonly List<object> _facts = new(factCount);

    public IReadOnlyList<object> Facts => _facts;

    public void AppendLiteral(string text) => _text.Append(text);

    public void AppendFormatted(string fact) => Append(fact, fact);

    public void AppendFormatted(long fact) => Append(fact, $"{fact}");

    public void AppendFormatted(long fact, string format) => Append(fact, fact.ToString(format));

    public void AppendFormatted(double fact) => Append(fact, $"{fact}");

    public void AppendFormatted(IReadOnlyList<string> facts) => Append(facts, facts.Count <= ListedMax
        ? string.Join(", ", facts)
        : $"{string.Join(", ", facts.Take(ListedMax))} and {facts.Count - ListedMax} more");

    public override string ToString() => _text.ToString();

    private void Append(object fact, string text)
    {
        _facts.Add(fact);
        _text.Append(text);
    }
}
