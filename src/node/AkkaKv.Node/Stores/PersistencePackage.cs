namespace AkkaKv.Node.Stores;

/// <summary>The optional package that keeps hints and shard state in a database.</summary>
internal static class PersistencePackage
{
    /// <summary>The package's name, which is also the name of its assembly.</summary>
    public const string Name = "AkkaKv.Persistence.Sql";

    /// <summary>The instructions to add the package: the last sentences of an error text.</summary>
    public const string HowToAdd =
        "This program does not contain the package " + Name + ". A program on Akka.Hosting references it and calls WithAkkaKvSql(). "
        + "AkkaKv's server contains it when it is built with -p:WithSql=true.";
}
