namespace AkkaKv.Api.Overview;

/// <summary>The effect of an action, as a sentence.</summary>
internal sealed record ActionReceipt(string Detail);
