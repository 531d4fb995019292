namespace AkkaKv.Architecture.Tests.English;

/// <summary>A word or phrase that the texts and identifiers of this repository avoid.</summary>
/// <param name="Phrase">Lower-case words, separated by single spaces.</param>
/// <param name="Instead">What to write instead; printed when the test fails.</param>
internal sealed record BannedWord(string Phrase, string Instead)
{
    private readonly string[] _words = Phrase.Split(' ');

    /// <summary>Words that make the phrase a standard term when they follow it: "home directory".</summary>
    public string[] AllowedBefore { get; init; } = [];

    /// <summary>Words that make the phrase a standard term when they precede it: "ZooKeeper".</summary>
    public string[] AllowedAfter { get; init; } = [];

    /// <summary>Whether only a part of a camel-case identifier counts: <c>ErrorWords</c>, but not "two words".</summary>
    public bool IsIdentifierPart { get; init; }

    /// <summary>Whether the phrase begins at this index of a file's words.</summary>
    public bool Matches(IReadOnlyList<Word> words, int at)
    {
        if (at + _words.Length > words.Count)
            return false;
        for (int i = 0; i < _words.Length; i++)
        {
            if (words[at + i].Text != _words[i] || (i > 0 && words[at + i].Gap == WordGap.Other))
                return false;
        }

        int next = at + _words.Length;
        bool isTerm = next < words.Count && words[next].Gap != WordGap.Other && AllowedBefore.Contains(words[next].Text);
        isTerm |= at > 0 && AllowedAfter.Contains(words[at - 1].Text);
        return !isTerm && (!IsIdentifierPart || words[at].Gap == WordGap.None);
    }

    /// <summary>The ban: words that hide the subject or the verb, and names that only this project would know.</summary>
    public static IReadOnlyList<BannedWord> All { get; } =
    [
        new("whoever", "name the subject: \"a caller that …\", \"the node that …\""),
        new("whomever", "name the object: \"any node that …\""),
        new("whom", "name the object: \"the node that …\", \"to which …\""),
        new("nobody", "\"no node\", \"no caller\", or turn the sentence around: \"is not used\"")
        {
            AllowedBefore = ["inspects"], // of a test vector
            AllowedAfter = ["refs"], // Akka's ActorRefs.Nobody
        },
        new("anew", "\"again\""),
        new("for ever", "\"permanently\", \"never ends\", \"without a limit\""),
        new("goes on", "\"continues\""),
        new("is told", "\"receives\", \"is notified\", or the message's name"),
        new("stands", "\"is\", \"represents\", \"means\""),
        .. Nouns("door", "doors", "service, facade or endpoint").Select(word => word with { AllowedAfter = ["kv"] }), // a released name
        .. Nouns("desk", "desks", "requests (a table of pending requests)"),
        .. Nouns("shelf", "shelves", "backend"),
        .. Nouns("vault", "vaults", "store"),
        .. Nouns("keeper", "keepers", "store, or the node that holds it").Select(word => word with { AllowedAfter = ["zoo"] }),
        .. Nouns("lane", "lanes", "queue"),
        .. Nouns("seat", "seats", "lease, slot"),
        .. Nouns("scout", "scouts", "locator"),
        .. Nouns("recipe", "recipes", "builder, plan"),
        .. Nouns("pump", "pumps", "send loop, batch"),
        .. Nouns("home", "homes", "location, gateway, destination").Select(
            word => word with { AllowedBefore = ["directory", "directories", "folder", "page"], AllowedAfter = ["hints"] }),
        .. new[] { "configurations", "epochs", "leases", "decisions" }.Select(noun => new BannedWord("line of " + noun, $"\"history of {noun}\", \"sequence of {noun}\"")),
        new("configuration line", "history"),
        new("lease line", "timeline, history"),
        new("words", "Text, Errors, Reasons") { IsIdentifierPart = true },
        new("in words", "\"as text\", or leave it out"),
        new("in the words of", "\"as the types of\", \"as reported by\""),
    ];

    private static BannedWord[] Nouns(string one, string many, string instead) => [new(one, instead), new(many, instead)];
}
