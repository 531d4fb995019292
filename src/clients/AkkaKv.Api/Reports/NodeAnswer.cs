namespace AkkaKv.Api.Reports;

/// <summary>The report of one member about itself and about the hints that it stores for others.</summary>
/// <param name="Member">The member, as the node reports it that listed the members.</param>
/// <param name="Health">Its health; null when it did not respond or was not asked.</param>
/// <param name="Report">Its own report; null when it did not give one.</param>
/// <param name="Error">The reason for a missing part.</param>
internal sealed record NodeAnswer(MemberInfo Member, NodeHealth? Health, NodeReport? Report, KvError? Error);
