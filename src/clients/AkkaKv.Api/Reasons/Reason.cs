using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace AkkaKv.Api.Reasons;

/// <summary>
/// Why something waits or was refused, or what was done: facts, and the sentences that are made of them. Only the classes of this
/// folder make reasons. Each of their methods declares one: its name is the kind, its parameters are the facts, its body is the sentence.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)] // Public only because types of the core have it in their signatures.
public sealed class Reason
{
    private Reason(IReadOnlyList<ReasonPart> parts) => Parts = parts;

    internal Reason(Sentence sentence, [CallerMemberName] string kind = "")
        : this([new ReasonPart(kind, sentence.Facts, sentence.ToString())])
    {
    }

    /// <summary>Nothing to explain.</summary>
    public static Reason None { get; } = new([]);

    /// <summary>Whether there is nothing to explain.</summary>
    public bool IsNone => Parts.Count == 0;

    /// <summary>The sentences, separated by spaces; empty for <see cref="None"/>.</summary>
    public string Text => string.Join(' ', Parts.Select(part => part.Text));

    internal IReadOnlyList<ReasonPart> Parts { get; }

    /// <summary>All reasons in their order, each sentence once.</summary>
    public static Reason Join(params IEnumerable<Reason> reasons) =>
        new([.. reasons.SelectMany(reason => reason.Parts).DistinctBy(part => part.Text)]);

    /// <inheritdoc/>
    public override string ToString() => Text;

    /// <summary>The text of a node whose facts are not known here.</summary>
    internal static Reason OfText(string text) => text.Length == 0 ? None : new([new ReasonPart("", [], text)]);
}

/// <summary>One sentence of a reason.</summary>
/// <param name="Kind">The name of the method that made it. Nodes send it to each other; empty when only the text is known.</param>
/// <param name="Facts">Texts, numbers (<see cref="long"/>, <see cref="double"/>) and lists of texts, in the order of the sentence.</param>
/// <param name="Text">The sentence.</param>
internal sealed record ReasonPart(string Kind, IReadOnlyList<object> Facts, string Text);
