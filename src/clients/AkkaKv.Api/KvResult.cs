using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Api;

/// <summary>The result of a call: a value, or the error that says why there is none. Never both.</summary>
/// <remarks>
/// Every call of this API returns one. A refused request, an unreachable replica and an unreachable cluster are errors
/// here and not exceptions; exceptions mean that the program itself is wrong (a null argument) or has stopped waiting
/// (cancellation). See docs/adr/0019-results-are-values.md.
/// </remarks>
/// <typeparam name="T">The type of a successful call's value.</typeparam>
public readonly record struct KvResult<T>
    where T : class
{
    private KvResult(T? value, KvError? error) => (ValueOrDefault, Error) = (value, error);

    /// <summary>Why the call failed; null when it succeeded.</summary>
    public KvError? Error { get; }

    /// <summary>The value of the call; null when it failed.</summary>
    public T? ValueOrDefault { get; }

    /// <summary>True when there is a value.</summary>
    public bool IsSuccess => ValueOrDefault is not null;

    /// <summary>The value of the call, for programs that have checked for an error or prefer an exception to one.</summary>
    /// <exception cref="AkkaKvException">The call failed; the exception carries the error.</exception>
    public T Value => ValueOrDefault ?? throw (Error is { } error
        ? AkkaKvException.From(error)
        : new InvalidOperationException($"default(KvResult<{typeof(T).Name}>) holds neither a value nor an error. Return one of them."));

    /// <summary>A successful result.</summary>
    public static KvResult<T> Success(T value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return new KvResult<T>(value, null);
    }

    /// <summary>A failed result.</summary>
    public static KvResult<T> Failure(KvError error)
    {
        ArgumentNullException.ThrowIfNull(error);
        return new KvResult<T>(null, error);
    }

    /// <summary>Reads the value, or the error.</summary>
    /// <returns>True when there is a value.</returns>
    public bool TryGetValue([NotNullWhen(true)] out T? value, [NotNullWhen(false)] out KvError? error)
    {
        value = ValueOrDefault;
        error = value is null ? Error ?? throw new InvalidOperationException("The result was never set.") : null;
        return value is not null;
    }

    /// <summary>A successful result.</summary>
    public static implicit operator KvResult<T>(T value) => Success(value);

    /// <summary>A failed result.</summary>
    public static implicit operator KvResult<T>(KvError error) => Failure(error);

    /// <summary>The value, or the error's name and sentence.</summary>
    public override string ToString() => Error is { } error ? $"{error.Slug}: {error.Detail}" : $"{ValueOrDefault}";
}
