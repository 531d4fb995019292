namespace AkkaKv.Api;

/// <summary>The two content types that the store interprets. All other values are opaque bytes. See docs/concepts/structures.md.</summary>
internal static class ContentTypes
{
    /// <summary>A structured value as JSON. A read returns it, and a put replaces the values that its context covers.</summary>
    public const string Structured = "application/vnd.akkakv.structured+json";

    /// <summary>The operations of an update. A put runs them; they are never stored as a value.</summary>
    public const string Update = "application/vnd.akkakv.update+json";

    /// <summary>True for both.</summary>
    public static bool IsStructured(string? contentType) => contentType is Structured or Update;

    /// <summary>True for a type that means one of them, and would be stored as opaque bytes.</summary>
    internal static bool IsMisspelled(string contentType) => !IsStructured(contentType)
        && (contentType.StartsWith(Structured, StringComparison.OrdinalIgnoreCase)
            || contentType.StartsWith(Update, StringComparison.OrdinalIgnoreCase));
}
