namespace AkkaKv.Api;

/// <summary>A command of Redis that a read runs where its value is. The read stores nothing.</summary>
/// <param name="Parts">Its name and its arguments.</param>
/// <param name="IsResp3">The protocol of its reply.</param>
/// <param name="ValueBytesMax">The limit of a plain value, and of an update.</param>
/// <param name="Seed">For the members that it draws.</param>
internal sealed record CommandQuery(byte[][] Parts, bool IsResp3, int ValueBytesMax, ulong Seed);

/// <summary>The result of a <see cref="CommandQuery"/>.</summary>
/// <param name="Reply">The bytes for the client.</param>
/// <param name="Merges">No concurrent write could undo it.</param>
/// <param name="IsChanged">The key needs a write.</param>
/// <param name="Put">The write of a changed key; null for a delete.</param>
/// <param name="SiblingsReplaced">The concurrent values that the write replaces without having used them.</param>
internal sealed record CommandEffect(ReadOnlyMemory<byte> Reply, bool Merges, bool IsChanged, PutRequest? Put, int SiblingsReplaced);
