namespace AkkaKv.Api;

/// <summary>
/// Marks the clients that are known to pass on <see cref="RequestOptions.Order"/>. A program's own wrapper may be older than that
/// property, and drop it; its writes replace a value only with a context.
/// </summary>
internal interface IKeepsWriteOrder;
