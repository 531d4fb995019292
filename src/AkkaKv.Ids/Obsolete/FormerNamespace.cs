namespace AkkaKv.Core.Ids;

/// <summary>Keeps <c>using AkkaKv.Core.Ids</c> valid, which programs of the first release needed for grants and layouts.</summary>
[Obsolete("Use the namespace AkkaKv.Ids.")]
public static class FormerNamespace;
