namespace AkkaKv.Api.Buckets;

/// <summary>The way of every typed value to its bytes and back. Buckets and transactions call no serializer themselves.</summary>
/// <param name="serializer">Null for the default of the type.</param>
/// <param name="dropsUnknown">See <see cref="BucketOptions{T}.DropsUnknownMembers"/>.</param>
internal readonly struct ValueCodec<T>(IValueSerializer<T>? serializer, bool dropsUnknown = false)
{
    public IValueSerializer<T> Serializer { get; } = serializer ?? ValueSerializer.DefaultOf<T>();

    public string ContentType => Serializer.ContentType;

    /// <summary>The bytes of a plain put, which replaces everything.</summary>
    /// <exception cref="AkkaKvFormatException">The value would not read back as it is.</exception>
    public ReadOnlyMemory<byte> Encode(T value) => value is null
        ? throw new ArgumentNullException(nameof(value), "A value must not be null. To remove a key, use DeleteAsync.")
        : Serializer.Serialize(value);

    /// <summary>The bytes of a value that is written back. They keep the parts of the stored values that the type cannot load.</summary>
    /// <param name="key">For errors.</param>
    /// <param name="value">The new value.</param>
    /// <param name="read">The stored values from which it was made; none for an absent key.</param>
    /// <exception cref="AkkaKvFormatException">The value would not read back, or those parts have no clear place in it.</exception>
    public ReadOnlyMemory<byte> Rewrite(EntryKey key, T value, IReadOnlyList<ReadOnlyMemory<byte>> read) =>
        value is null || read.Count == 0 || dropsUnknown ? Encode(value)
        : Serializer is CheckedJson<T> json ? json.Rewrite(key, value, read)
        : Serializer.GetType().Assembly == typeof(ValueSerializer).Assembly ? Encode(value)
        : new WrappedRewrite(key).Run(Serializer, value, read);

    /// <exception cref="AkkaKvFormatException">The bytes are no value of the type.</exception>
    public T Decode(EntryKey key, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return Serializer.Deserialize(bytes);
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            throw BucketErrors.Unreadable(key, typeof(T), invalid);
        }
    }
}
