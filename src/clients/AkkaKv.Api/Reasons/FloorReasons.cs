namespace AkkaKv.Api.Reasons;

/// <summary>Why the floors of versions, tokens and ids do not rise.</summary>
internal static class FloorReasons
{
    public static Reason WrongStep() => new($"The floors of versions and ids may only rise, in a decision of their own.");

    public static Reason OutOfRange() => new($"The floors of versions and ids are negative, or would leave too few numbers.");
}
