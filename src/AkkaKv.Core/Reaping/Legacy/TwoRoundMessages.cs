using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping.Legacy;

/// <summary>Asks a member whether some keys are dead there too. Answered by <see cref="ReapCheckResponse"/>.</summary>
/// <remarks>
/// An owner without the key answers <see cref="ReapVerdict.Differs"/>. The view of the response changes whenever the member restarts,
/// adopts another ring, or changes its opinion of which members are reachable. Equal views mean that it reached all members in between.
/// </remarks>
/// <param name="Keys">At most 1,024. Their versions are hashes of the encoded objects.</param>
public sealed record ReapCheckRequest(ulong Round, IReadOnlyList<DeadKey> Keys, Address ReplyTo) : Message;

/// <summary>Tells a member to remove a key if it still holds that version. A member that misses it keeps the tombstone.</summary>
public sealed record ReapForget(DeadKey Key) : Message;
