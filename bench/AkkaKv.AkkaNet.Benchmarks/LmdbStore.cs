using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.DistributedData.Durable;
using LightningDB;

namespace AkkaKv.AkkaNet.Benchmarks;

/// <summary>A durable store for DistributedData that starts empty, and commits each write to LMDB before it replies.</summary>
/// <remarks>Akka's own store is built for LightningDB 0.16, and fails with the version that this repository pins.</remarks>
internal sealed class LmdbStore : ReceiveActor
{
    private readonly Action _close;

    public LmdbStore(Config config)
    {
        string directory = Directory.CreateDirectory(config.GetString("lmdb.dir")).FullName;
        var environment = new LightningEnvironment(directory) { MapSize = 1L << 30 };
        environment.Open();
        _close = environment.Dispose;
        Receive<LoadAll>(_ => Sender.Tell(LoadAllCompleted.Instance));
        Receive<Store>(store =>
        {
            using LightningTransaction write = environment.BeginTransaction();
            using LightningDatabase table = write.OpenDatabase();
            write.Put(table, Encoding.UTF8.GetBytes(store.Key), Context.System.Serialization.Serialize(store.Data)).ThrowOnError();
            write.Commit().ThrowOnError();
            store.Reply?.ReplyTo.Tell(store.Reply.SuccessMessage);
        });
    }

    protected override void PostStop() => _close();
}
