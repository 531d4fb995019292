using System.Collections.Concurrent;
using AkkaKv.Cluster.Tests.Processes;
using Hangfire;
using Hangfire.Redis.StackExchange;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>A client and a server of Hangfire for each node.</summary>
public sealed class HangfireJobs : JobActivator, IDisposable
{
    private const int BacklogMax = 100;

    // Fewer would leave most workers polling an empty queue.
    private const int ProducersOfNode = 5;

    private readonly ConcurrentDictionary<int, int> _runs = new();
    private readonly ConnectionMultiplexer[] _connections;
    private readonly RedisStorage[] _storages;
    private readonly BackgroundJobServer[] _servers;
    private int _lastNumber;
    private volatile bool _isDisposed;

    internal HangfireJobs(ProcessCluster cluster, RedisStorageOptions? options = null)
    {
        _connections = [.. cluster.Nodes.Select(node => ConnectionMultiplexer.Connect($"127.0.0.1:{node.ClientPort()}"))];
        _storages = [.. _connections.Select(connection => new RedisStorage(connection, options))];
        _servers = [.. _storages.Select(storage => new BackgroundJobServer(new BackgroundJobServerOptions { Activator = this }, storage))];
    }

    /// <summary>The number of different jobs that have run.</summary>
    public int Ran => _runs.Count;

    public int Runs => _runs.Values.Sum();

    public long Succeeded => _storages[0].GetMonitoringApi().GetStatistics().Succeeded;

    public long Failed => _storages[0].GetMonitoringApi().FailedCount();

    public override object ActivateJob(Type jobType) => new Job(_runs);

    /// <summary>Only a job without an acknowledgement is enqueued again, so a lost one never runs.</summary>
    public Task EnqueueAsync(int count) => Task.WhenAll(_storages.SelectMany(one => Enumerable.Repeat(one, ProducersOfNode)).Select(async storage =>
    {
        var client = new BackgroundJobClient(storage);
        while (Interlocked.Increment(ref _lastNumber) is var number && number <= count)
        {
            await Wait.UntilAsync($"job {number} is acknowledged", () => Task.Factory.StartNew(
                () => _isDisposed || (number - Ran <= BacklogMax && TryEnqueue(client, number)),
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default), ProgramTests.Recovery);
        }
    }));

    public void Dispose()
    {
        _isDisposed = true;
        Array.ForEach(_servers, server => server.SendStop());
        Array.ForEach(_servers, server => server.Dispose());
        Array.ForEach(_connections, connection => connection.Dispose());
    }

    private static bool TryEnqueue(BackgroundJobClient client, int number)
    {
        try
        {
            return client.Enqueue<Job>(job => job.Run(number)) is not null;
        }
        catch (BackgroundJobClientException)
        {
            return false;
        }
    }

    public sealed class Job(ConcurrentDictionary<int, int> runs)
    {
        public void Run(int number) => runs.AddOrUpdate(number, 1, (_, before) => before + 1);
    }
}
