namespace AkkaKv.Api;

/// <summary>A structured value in the form in which this process stores it.</summary>
internal interface IStoredEntries
{
    /// <summary>The value that commands see; null for a collection without items.</summary>
    object? Decode();

    /// <summary>All of it as JSON.</summary>
    ReadOnlyMemory<byte> Render();
}
