using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Accounts;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Persistence.Tests;

[Trait(Tier.Name, Tier.Full)]
[Collection(nameof(AccountsTests))]
public sealed class AccountsTests(ITestOutputHelper output)
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 12).Select(number => $"a{number}")];

    private ConcurrentBag<(string Account, int Amount, BookResponse Response)> _acknowledged = [];
    private int _amount;

    [NamespaceFact]
    public Task Each_acknowledged_booking_counts_once_after_a_pause_a_partition_kills_and_a_full_restart() => RunAsync(new Bank(), async bank =>
    {
        await bank.RestartAsync(bank.Servers);
        await BookAsync(bank, "healthy", bank.Servers, each: 15);

        string[] moved = await RunningAsync(bank, 2);
        await BookAsync(bank, "paused", [0, 1], each: 5, () => bank[2].Signal(Signals.Stop));
        Task late = Task.WhenAll(moved.Select(account => TryBookAsync(bank, 2, account)));
        await BookAsync(bank, "taken over", [0, 1], each: 1);
        bank[2].Signal(Signals.Continue);
        await late;
        output.WriteLine($"Refused appends of old incarnations: {bank[2].Text.Split("Another incarnation").Length - 1}");
        await bank.RestartAsync(2);
        await BookAsync(bank, "back", [2], each: 1);

        // This server is the oldest, so it has the shard coordinator.
        await RunningAsync(bank, 0);
        await BookAsync(bank, "partitioned", [1, 2], each: 5, () => bank.Network.Isolate(0));
        bank.Network.Rejoin(0);

        Task open = Task.WhenAll(Enumerable.Range(0, 120).Select(index => TryBookAsync(bank, 1 + (index % 2), Names[index / 10])));
        await TryBookAsync(bank, 1, Names[0]);
        await bank.RestartAsync(bank.Servers);
        await open;
        await Wait.UntilAsync("all accounts run again without a request", async () =>
            (await Task.WhenAll(bank.Servers.Select(server => bank.GetAsync<string[]>(server, "/running")))).Sum(ids => ids.Length) == Names.Length);

        await RunningAsync(bank, 1);
        await BookAsync(bank, "restarted, and one killed", [0, 2], each: 5, () => bank[1].Signal(Signals.Kill));
        await VerifyAsync(bank);
    });

    [NamespaceFact]
    public Task Each_booking_counts_once_while_one_process_grows_to_five_and_a_live_backup_is_restored() => RunAsync(new Bank(5, grows: true), async bank =>
    {
        await bank.RestartAsync(0);
        await BookAsync(bank, "alone", [0], each: 5);
        await BookDuringAsync(bank, "growing", async () =>
        {
            await bank.RestartAsync(1, 2, 3, 4);
            await Task.WhenAll(bank.Servers.Select(server => RunningAsync(bank, server)));
            await Wait.UntilAsync("all have joined", async () => await bank.GetAsync<Members>(0, "/members") == new Members(5, 3, IsSettled: true));
        });
        await BookAsync(bank, "one killed", [0, 1], each: 3, () => bank[4].Signal(Signals.Kill));
        await bank.RestartAsync(4);
        await BookAsync(bank, "back", [4], each: 1);
        await BookAsync(bank, "partitioned", [0, 1], each: 3, () => bank.Network.Isolate(3));
        bank.Network.Rejoin(3);
        await bank.RestartAsync(3);
        await BookAsync(bank, "healed", [3], each: 1);

        var backedUp = _acknowledged.ToArray();
        await BookDuringAsync(bank, "backing up", () => Wait.ForAsync("a backup", () => bank.SendAsync<object>(0, HttpMethod.Post, "/admin/backup")));
        int lastSent = _amount;
        await BookAsync(bank, "after the backup", [0, 1], each: 3);
        await VerifyAsync(bank);
        Task<object?> restore = bank.SendAsync<object>(0, HttpMethod.Post, "/admin/restore");
        while (!restore.IsCompleted)
            await Task.WhenAll(Names.Select(account => TryBookAsync(bank, 1, account)));
        (await restore).ShouldNotBeNull();
        (await Task.WhenAll(Names.Select(account => TryBookAsync(bank, 0, account)))).ShouldAllBe(isBooked => !isBooked);

        (_acknowledged, int lastUndone) = ([.. backedUp], _amount);
        await bank.RestartAsync(bank.Servers);
        await BookAsync(bank, "restored", [0, 2], each: 3);
        (await VerifyAsync(bank)).ShouldAllBe(amount => amount <= lastSent || amount > lastUndone);
    });

    [ReleasedAccountsFact]
    public Task Each_booking_counts_once_through_an_upgrade() => RunAsync(new Bank(), async bank =>
    {
        bank.Program = ReleasedAccountsFactAttribute.Program;
        await bank.RestartAsync(bank.Servers);
        await BookAsync(bank, "released", bank.Servers, each: 10);
        bank.Program = null;
        await bank.RestartAsync(bank.Servers);
        await BookAsync(bank, "upgraded", bank.Servers, each: 5);
        await VerifyAsync(bank);
    });

    private async Task BookDuringAsync(Bank bank, string phase, Func<Task> action)
    {
        Task running = action();
        while (!running.IsCompleted)
            await Task.WhenAll(Names.Take(3).Select(account => TryBookAsync(bank, 0, account)));
        await running;
        await BookAsync(bank, phase, [0], each: 1);
    }

    private async Task RunAsync(Bank started, Func<Bank, Task> test)
    {
        await using Bank bank = started;
        try
        {
            await test(bank);
        }
        catch
        {
            output.WriteLine(bank.Logs);
            throw;
        }
    }

    private static Task<string[]> RunningAsync(Bank bank, int server) => Wait.ForAsync(
        $"server {server} has accounts", async () => await bank.GetAsync<string[]>(server, "/running") is [_, ..] ids ? ids : null);

    // Books through these servers on all accounts at once. The fault comes after the first response, while the others are open.
    private async Task BookAsync(Bank bank, string phase, int[] servers, int each, Action? fault = null)
    {
        await Task.WhenAll(servers.Select(server => bank.GetAsync<string[]>(server, "/running")));
        await Task.WhenAll(servers.SelectMany(server => Names.Select(async account =>
        {
            for (int done = 0; done < each; done++)
            {
                await Wait.UntilAsync($"{phase}: server {server} books on {account}", () => TryBookAsync(bank, server, account));
                Interlocked.Exchange(ref fault, null)?.Invoke();
            }
        })));
        output.WriteLine($"{DateTime.UtcNow:T} {phase}: {_acknowledged.Count} of {_amount} acknowledged");
    }

    private async Task<bool> TryBookAsync(Bank bank, int server, string account)
    {
        int amount = Interlocked.Increment(ref _amount);
        if (await bank.SendAsync<BookResponse>(server, HttpMethod.Post, $"/accounts/{account}/{amount}") is not { } response)
            return false;
        _acknowledged.Add((account, amount, response));
        return true;
    }

    private async Task<List<long>> VerifyAsync(Bank bank)
    {
        var all = new List<long>();
        foreach (string account in Names)
        {
            long[] amounts = [.. (await bank.GetAsync<Booked[]>(0, $"/accounts/{account}")).Select(booked => (long)booked.Amount)];
            all.AddRange(amounts);

            // The balance shows that the incarnation had replayed exactly the events before its own. An old one would have missed some.
            foreach ((_, int amount, BookResponse response) in _acknowledged.Where(booking => booking.Account == account))
                (amounts[response.Bookings - 1], amounts[..(int)response.Bookings].Sum()).ShouldBe(((long)amount, response.Balance));
        }

        all.ShouldBeUnique();
        await Wait.UntilAsync("the projection has caught up", async () => (await bank.GetAsync<Totals>(2, "/totals")).Bookings >= all.Count);
        Totals totals = await bank.GetAsync<Totals>(2, "/totals");
        (totals.Bookings, totals.Balance).ShouldBe(((long)all.Count, all.Sum()));
        return all;
    }

    private sealed record Members(int Count, int N, bool IsSettled);

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class ReleasedAccountsFactAttribute : FactAttribute
    {
        public ReleasedAccountsFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
            : base(file, line) =>
            Skip = Program is null ? "needs the sample of the last release; run .ci/compat journal" : new NamespaceFactAttribute().Skip;

        public static string? Program => Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_ACCOUNTS");
    }
}

[CollectionDefinition(nameof(AccountsTests), DisableParallelization = true)]
public sealed class AccountsCollection;
