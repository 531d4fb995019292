namespace AkkaKv.Core.Kernel;

/// <summary>
/// A message between actors. Immutable, so that one object may be in several inboxes. Timers are messages too, and carry
/// the round or epoch that they belong to.
/// </summary>
public abstract record Message;
