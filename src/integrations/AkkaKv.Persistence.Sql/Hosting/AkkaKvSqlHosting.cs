using Akka.Hosting;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Persistence.Sql.Hosting;

/// <summary>Hints and shard state in a database, for programs on Akka.Hosting.</summary>
public static class AkkaKvSqlHosting
{
    /// <summary>
    /// Lets the program's AkkaKv node keep its hints and the state of its shards in SQLite or PostgreSQL. Which of them, and where, say
    /// the settings <c>Akka:Hints</c>, <c>Akka:HintDatabase</c>, <c>Akka:ShardState</c> and <c>Akka:ShardDatabase</c>, or the
    /// properties of <see cref="AkkaKvNodeOptions"/>. By default both stay where they are without this call.
    /// </summary>
    /// <remarks>
    /// Call it before or after <c>WithAkkaKv</c>. The program's own persistence and its other shard regions are not affected.
    /// </remarks>
    public static AkkaConfigurationBuilder WithAkkaKvSql(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddSetup(new NodePersistenceSetup(new SqlNodePersistence()));
    }
}
