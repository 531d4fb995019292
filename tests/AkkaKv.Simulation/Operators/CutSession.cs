using AkkaKv.Core.Backups;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Simulation.Operators;

/// <summary>Coordinates one cut of the real stores. Its messages are delayed, and at times lost.</summary>
/// <param name="ended">Gets the checkpoints if they are of one instant, and else null. They are closed afterwards.</param>
internal sealed class CutSession(SimWorld world, RandomSource random, NodeLifecycle[] nodes, Action<StoreCheckpoint[]?> ended)
{
    private const long TimeoutTicks = TimeSpan.TicksPerSecond;

    private readonly CutTally _tally = new([.. nodes.Select(static life => life.Node.Id)]);
    private readonly StoreCheckpoint?[] _checkpoints = new StoreCheckpoint?[nodes.Length];

    // In a slow cut, several writes fit between the checkpoints of two nodes.
    private readonly long _delayMax = random.Of(1, 10, 40) * (world.Shape.Latency + world.Shape.SyncDelay);

    public void Start() => AskAll(Pause);

    private void Pause(int node, Action<bool> respond) => nodes[node].Store.BeginCheckpoint((checkpoint, _) =>
    {
        checkpoint.PauseWrites();
        world.Seams.Paused(checkpoint);
        world.Trace.Note(world.Now, nodes[node].Node.Index, "pauses its writes for a backup");
        world.After(WritePause.Limit.Ticks, () => nodes[node].When(nodes[node].Store.WakeWriter));
        _checkpoints[node] = checkpoint;
        if (_tally.Stage == CutStage.Ended)
            checkpoint.Dispose();
        respond(true);
    });

    private void Resume(int node, Action<bool> respond)
    {
        respond(_checkpoints[node]?.ResumeWrites() is true);
        nodes[node].Store.WakeWriter();
    }

    private void AskAll(Action<int, Action<bool>> serve)
    {
        foreach ((int node, NodeLifecycle life) in nodes.Index())
        {
            bool isAnswered = false;
            Send(() => life.When(() => serve(node, hasSucceeded => Send(() => Take(hasSucceeded)))));
            world.After(TimeoutTicks, () => Take(hasSucceeded: false));

            void Take(bool hasSucceeded)
            {
                if (isAnswered)
                    return;
                isAnswered = true;
                if (_tally.Take(life.Node.Id, hasSucceeded))
                    OnStage();
            }
        }
    }

    private void OnStage()
    {
        if (_tally.Stage == CutStage.Resuming)
        {
            AskAll(Resume);
            return;
        }

        // A checkpoint ends with its process, and a damaged copy fails its verification.
        bool isUsable = _tally.IsInstant && Array.TrueForAll(nodes, static life => life.IsAlive && !life.Node.IsRotten);
        ended(isUsable ? [.. _checkpoints.OfType<StoreCheckpoint>()] : null);
        foreach ((NodeLifecycle life, StoreCheckpoint? checkpoint) in nodes.Zip(_checkpoints))
            life.When(() => checkpoint?.Dispose());
    }

    private void Send(Action arrive)
    {
        if (!random.Chance(0.002))
            world.After(1 + (long)(random.NextDouble() * (random.Chance(0.01) ? TimeoutTicks : _delayMax)), arrive);
    }
}
