namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>Tests that run alone, because they keep all cores busy or because a busy machine would cause warnings that they forbid.</summary>
[CollectionDefinition(nameof(WholeMachine), DisableParallelization = true)]
public sealed class WholeMachine;
