// These tests start Aspire, clusters and whole programs.
[assembly: AssemblyTrait(Tier.Name, Tier.Full)]
