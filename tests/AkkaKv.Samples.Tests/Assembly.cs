// These tests start Aspire, clusters and whole programs.
[assembly: Trait(Tier.Name, Tier.Full)]
