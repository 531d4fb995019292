using AkkaKv.Api.Reasons;
using Google.Protobuf.Collections;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// Reasons travel as facts and as text. A reader makes its own sentences of the facts. It shows the text when a fact is missing or of a
/// kind that it does not know, because the sender is of another release.
/// </summary>
internal static class ReasonFields
{
    private const int CharsMax = 1024;
    private const int SentencesMax = 16;
    private const int FactsMax = 8;
    private const int NamesMax = 64;

    /// <summary>The text, cut to the length that every release takes.</summary>
    public static string TextOf(Reason reason)
    {
        string text = reason.Text;
        return text.Length <= CharsMax ? text : text[..CharsMax];
    }

    /// <returns>Nothing for a reason that has only a text, or more facts than a reader takes.</returns>
    public static IEnumerable<V1.Reason> ToProto(Reason reason)
    {
        bool isText = reason.Parts.Any(part => part.Kind.Length == 0);
        bool isLong = reason.Parts.Count > SentencesMax
            || reason.Parts.Any(part => part.Facts.Any(fact => fact is IReadOnlyList<string> { Count: > NamesMax }));
        return isText || isLong ? [] : reason.Parts.Select(ToProto);
    }

    public static Reason FromProto(string text, RepeatedField<V1.Reason> sentences)
    {
        Fields.TextOf(text, CharsMax, "a reason has at most 1024 characters");
        Fields.Require(sentences.Count <= SentencesMax, "a reason has at most 16 sentences", sentences.Count);
        var known = new List<Reason>(sentences.Count);
        foreach (V1.Reason sentence in sentences)
        {
            Fields.Require(sentence.Facts.Count <= FactsMax, "a sentence has at most 8 facts", sentence.Facts.Count);
            if (ReasonTable.Find(sentence.Kind, [.. sentence.Facts.Select(FactOf)]) is not { } reason)
                return Reason.OfText(text);
            known.Add(reason);
        }

        return known.Count == 0 ? Reason.OfText(text) : Reason.Join(known);
    }

    private static V1.Reason ToProto(ReasonPart part) => new() { Kind = part.Kind, Facts = { part.Facts.Select(ToProto) } };

    private static V1.Fact ToProto(object fact) => fact switch
    {
        long number => new V1.Fact { Number = number },
        IReadOnlyList<string> names => new V1.Fact { Names = new V1.Names { Items = { names } } },
        _ => new V1.Fact { Text = (string)fact },
    };

    private static object? FactOf(V1.Fact fact)
    {
        switch (fact.ValueCase)
        {
            case V1.Fact.ValueOneofCase.Text:
                return Fields.NodeNameOf(fact.Text);
            case V1.Fact.ValueOneofCase.Number:
                return fact.Number;
            case V1.Fact.ValueOneofCase.Names:
                Fields.Require(fact.Names.Items.Count <= NamesMax, "a fact has at most 64 names", fact.Names.Items.Count);
                return fact.Names.Items.Select(Fields.NodeNameOf).ToArray();
            default:
                return null;
        }
    }
}
