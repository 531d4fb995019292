using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;

namespace AkkaKv.Extensions.Tests.Clients;

// Typed transactions.
public abstract partial class ClientContract
{
    private IBucket<int> Numbers => client.Bucket<int>(StrongNames.Prefix + _name);

    private IBucket<string> Texts => client.Bucket<string>(_otherStrong);

    [Fact]
    public async Task A_transaction_sees_its_own_writes_and_commits_them_in_all_buckets()
    {
        await Numbers.PutManyAsync(new Dictionary<string, int> { ["kept"] = 1, ["gone"] = 2 });

        int sum = await client.TransactAsync(async transaction =>
        {
            await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => transaction.UpdateAsync(Numbers, "kept", number => number + 1)));
            transaction.Delete(Numbers, "gone");
            transaction.Put(Texts, "new", "text");
            (await transaction.ExistsAsync(Numbers, "gone"), await transaction.GetAsync(Texts, "new")).ShouldBe((false, "text"));
            (await Texts.GetAsync("new")).ShouldBeNull();
            return await transaction.GetAsync(Numbers, "kept");
        });

        (sum, await Numbers.GetAsync("kept"), (await Numbers.GetEntryAsync("gone")).Found, await Texts.GetAsync("new")).ShouldBe((6, 6, false, "text"));
    }

    [Fact]
    public async Task A_transaction_runs_again_if_a_key_that_it_found_absent_appears()
    {
        int attempts = 0;

        await client.TransactAsync(async transaction =>
        {
            bool isClosed = await transaction.ExistsAsync(Texts, "closed");
            if (++attempts == 1)
                await Texts.PutAsync("closed", "yes");
            transaction.Put(Numbers, isClosed ? "refused" : "accepted", 1);
        });

        (attempts, await Numbers.GetAsync("accepted"), await Numbers.GetAsync("refused")).ShouldBe((2, 0, 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Neither_the_result_nor_the_exception_of_inconsistent_reads_reaches_the_caller(bool throws)
    {
        await Numbers.PutAsync("left", 10);
        int attempts = 0;

        int total = await client.TransactAsync(async transaction =>
        {
            int left = await transaction.GetAsync(Numbers, "left");
            if (++attempts == 1)
                await Strong.ExecuteAsync([PutStep("left", "7"), PutStep("right", "3")]);
            int sum = left + await transaction.GetAsync(Numbers, "right");
            return throws && sum != 10 ? throw new InvalidOperationException("The total is wrong.") : sum;
        });

        (total, attempts).ShouldBe((10, 2));
    }

    [Fact]
    public async Task The_exception_of_a_consistent_attempt_reaches_the_caller_and_nothing_is_written()
    {
        int attempts = 0;

        await Should.ThrowAsync<FormatException>(client.TransactAsync(async transaction =>
        {
            transaction.Put(Numbers, "sum", ++attempts + await transaction.GetAsync(Numbers, "a") + await transaction.GetAsync(Numbers, "b"));
            throw new FormatException();
        }));

        (attempts, (await Numbers.GetEntryAsync("sum")).Found).ShouldBe((1, false));
    }

    [Fact]
    public async Task A_transaction_commits_once_when_the_replies_to_its_commit_are_lost()
    {
        (int lost, int attempts) = (0, 0);
        var unknown = new KvError(KvErrorCode.QuorumNotReached, "No reply.", KvOutcome.Indeterminate, Retryable: true);
        IAkkaKvClient lossy = InterceptedClient.Of(client, (_, first) =>
            first is StrongRequest { IsRead: false } commit && ++lost <= 2 ? new ValueTask<KvResult<StrongResult>>(LoseAsync(commit)) : null);
        (IBucket<int> numbers, IBucket<string> texts) = (lossy.Bucket<int>(Numbers.Name), lossy.Bucket<string>(Texts.Name));

        await lossy.TransactAsync(async transaction =>
        {
            attempts++;
            await transaction.GetAsync(texts, "only read");
            await transaction.UpdateAsync(numbers, "count", count => count + 1);
        });

        (attempts, lost, await Numbers.GetAsync("count")).ShouldBe((1, 3, 1));

        async Task<KvResult<StrongResult>> LoseAsync(StrongRequest commit)
        {
            (await client.ExecuteAsync(commit)).Value.Succeeded.ShouldBeTrue();
            await Texts.PutAsync("only read", "changed since");
            return unknown;
        }
    }

    [Fact]
    public async Task The_buyers_of_one_process_take_turns_and_need_one_attempt_each()
    {
        await Numbers.PutAsync("stock", 10);
        int attempts = 0;

        bool[] bought = await Task.WhenAll(Enumerable.Range(0, 30).Select(buyer => client.TransactAsync(async transaction =>
        {
            Interlocked.Increment(ref attempts);
            if (await transaction.ExistsAsync(Texts, $"{buyer}") || await transaction.GetAsync(Numbers, "stock") is not (> 0 and var left))
                return false;
            transaction.Put(Numbers, "stock", left - 1);
            transaction.Put(Texts, $"{buyer}", "one unit");
            return true;
        })));

        (bought.Count(one => one), await Numbers.GetAsync("stock"), await Texts.KeysAsync().CountAsync()).ShouldBe((10, 0, 10));

        // A waiter continues without its turn if the machine stalls for seconds.
        attempts.ShouldBeInRange(30, 60);
    }

    [Fact]
    public async Task Transfers_that_read_their_keys_in_opposite_orders_all_commit()
    {
        await Task.WhenAll(Enumerable.Range(0, 24).Select(number => client.TransactAsync(async transaction =>
        {
            (string from, string to) = number % 3 == 0 ? ("a", "b") : ("b", "a");
            await transaction.UpdateAsync(Numbers, from, balance => balance - 1);
            await transaction.UpdateAsync(Numbers, to, balance => balance + 1);
        }))).WaitAsync(Wait.Long);

        (await Numbers.GetAsync("a"), await Numbers.GetAsync("b")).ShouldBe((8, -8));
    }

    [Fact]
    public async Task A_write_after_a_read_keeps_the_expiry_and_the_unknown_members_and_a_blind_one_replaces_both()
    {
        IBucket<Ticket> tickets = client.Bucket<Ticket>(StrongNames.Prefix + _name);
        StrongStep newer = PutStep("read", """{"Holder":"ada","Meal":"fish"}""") with
        {
            ContentType = "application/json",
            ExpiresAt = DateTimeOffset.UtcNow.AddHours(1),
        };
        await Strong.ExecuteAsync([newer, newer with { Key = "blind"u8.ToArray() }]);
        DateTimeOffset? expiry = (await Strong.GetAsync("read")).Value.ExpiresAt;

        await client.TransactAsync(async transaction =>
        {
            await transaction.UpdateAsync(tickets, "read", _ => new Ticket("bob"));
            await transaction.UpdateAsync(tickets, "read", _ => new Ticket("eve"));
            transaction.Put(tickets, "blind", new Ticket("bob"));
        });

        (StepResult read, StepResult blind) = ((await Strong.GetAsync("read")).Value, (await Strong.GetAsync("blind")).Value);
        JsonSerializer.Deserialize<Dictionary<string, string>>(read.Value.Span)!.Values.ShouldBe(["eve", "fish"], ignoreOrder: true);
        (read.ExpiresAt, blind.ExpiresAt, Encoding.UTF8.GetString(blind.Value.Span)).ShouldBe((expiry.ShouldNotBeNull(), null, """{"Holder":"bob"}"""));
    }

    [Fact]
    public async Task A_transaction_gives_up_after_the_attempts_of_its_buckets()
    {
        IBucket<int> impatient = client.Bucket<int>(Numbers.Name, new() { AttemptsMax = 3 });
        int attempts = 0;

        await Should.ThrowAsync<AkkaKvConflictException>(client.TransactAsync(async transaction =>
        {
            await transaction.UpdateAsync(impatient, "key", _ => -1);
            await Numbers.PutAsync("key", ++attempts);
        }));

        (await Numbers.GetAsync("key")).ShouldBe(3);
    }

    [Fact]
    public async Task A_transaction_refuses_ordinary_buckets_those_of_other_clients_too_many_keys_and_late_calls()
    {
        IAkkaKvClient other = InterceptedClient.Of(client, (_, _) => null);
        KvTransaction ended = await client.TransactAsync(Task.FromResult);

        Should.Throw<InvalidOperationException>(() => ended.Put(Numbers, "key", 1));
        (await RefusalAsync<ArgumentException>(client.Bucket<int>(_name), keys: 1)).ShouldContain("must be strong");
        (await RefusalAsync<ArgumentException>(other.Bucket<int>(Numbers.Name), keys: 1)).ShouldContain("the client that runs");
        (await RefusalAsync<AkkaKvRequestException>(Numbers, keys: 1001)).ShouldContain("at most 1000 keys");

        async Task<string> RefusalAsync<TException>(IBucket<int> bucket, int keys)
            where TException : Exception => (await Should.ThrowAsync<TException>(client.TransactAsync(transaction =>
            {
                for (int key = 0; key < keys; key++)
                    transaction.Put(bucket, $"{key}", key);
                return Task.CompletedTask;
            }))).Message;
    }

    public sealed record Ticket(string Holder);
}
