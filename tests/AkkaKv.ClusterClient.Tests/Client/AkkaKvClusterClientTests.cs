using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Options;

namespace AkkaKv.ClusterClient.Tests.Client;

/// <summary>The client against gateways in actor systems of their own.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class AkkaKvClusterClientTests() : TestKit(Settings)
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");
    private static readonly QuorumReport Quorum = new(3, 2, 2, true, "node-1");
    private static readonly CausalContext Context = new(new byte[] { 1, 2 });

    private readonly ConcurrentQueue<object> _received = [];
    private readonly List<AkkaKvClusterClient> _clients = [];
    private GatewayCluster? _cluster;

    private static Config Settings { get; } = ConfigurationFactory.ParseString("""
        akka {
          loglevel = WARNING
          actor.provider = remote
          actor.serialize-messages = on
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        }
        """).WithFallback(AkkaKvClusterClient.Config);

    public override async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Values_are_written_read_and_deleted()
    {
        var value = new Sibling("1.1", "v"u8.ToArray(), "text/plain", DateTimeOffset.UnixEpoch, null);
        AkkaKvClusterClient client = await ConnectAsync(message => message switch
        {
            KvPut => new KvWriteResponse("1.1", Context, 1, Quorum),
            KvGet => new KvGetResponse([value], Context, Quorum),
            KvDelete => new KvWriteResponse("1.2", Context, 0, Quorum),
            KvNextIds ids => new KvIdsResponse([.. Enumerable.Range(1, ids.Count).Select(id => $"{id}")]),
            _ => null,
        });

        var put = new PutRequest("v"u8.ToArray(), "text/plain", LastWriteWins: true);
        (await client.PutAsync(Key, put, new RequestOptions(W: 3))).ShouldBe(new KvWriteResponse("1.1", Context, 1, Quorum) { Key = Key });
        KvGetResponse read = await client.GetAsync(Key);
        (read.Context, read.Siblings.ShouldHaveSingleItem().ContentType).ShouldBe((Context, "text/plain"));
        (await client.DeleteAsync(Key, read.Context)).Tag.ShouldBe("1.2");
        (await client.NextIdsAsync(IdScheme.Snowflake, 3)).Ids.ShouldBe(["1", "2", "3"]);

        KvPut received = _received.OfType<KvPut>().ShouldHaveSingleItem();
        (received.Key, received.Options.W, received.Put.LastWriteWins).ShouldBe((Key, 3, true));
        _received.OfType<KvDelete>().ShouldHaveSingleItem().Context.ShouldBe(Context);
    }

    [Fact]
    public async Task Errors_of_the_gateway_are_responses()
    {
        var error = new KvError(KvErrorCode.QuorumNotReached, "why", KvOutcome.Indeterminate, true, 2, 1);
        AkkaKvClusterClient client = await ConnectAsync(_ => KvWriteResponse.Failed(error));
        (await client.PutAsync(Key, new PutRequest(default))).Error.ShouldBe(error);
        _received.Count.ShouldBe(1, "an indeterminate write is not repeated");
    }

    [Fact]
    public async Task What_a_node_refuses_before_it_does_anything_is_sent_again()
    {
        var refused = new Queue<KvWriteResponse>([KvWriteResponse.Failed(new KvError(KvErrorCode.NotReady, "starting", Retryable: true))]);
        AkkaKvClusterClient client = await ConnectAsync(_ =>
            refused.TryDequeue(out KvWriteResponse? refusal) ? refusal : new KvWriteResponse("1.1", Context, 1, Quorum));
        (await client.PutAsync(Key, new PutRequest(default))).Error.ShouldBeNull();
        _received.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_write_without_a_response_is_indeterminate_and_sent_once()
    {
        AkkaKvClusterClient client = await ConnectAsync(_ => null, Short);
        KvError error = (await client.PutAsync(Key, new PutRequest(default))).Error.ShouldNotBeNull();
        (error.Code, error.Outcome).ShouldBe((KvErrorCode.QuorumNotReached, KvOutcome.Indeterminate));
        _received.Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_read_without_a_response_is_sent_again_and_changes_nothing()
    {
        AkkaKvClusterClient client = await ConnectAsync(_ => null, Short with { AttemptsMax = 2 });
        KvError error = (await client.GetAsync(Key)).Error.ShouldNotBeNull();
        (error.Code, error.Outcome, error.Retryable).ShouldBe((KvErrorCode.QuorumNotReached, KvOutcome.NotAttempted, true));
        _received.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_request_that_the_gateway_does_not_know_is_an_error_at_once()
    {
        AkkaKvClusterClient client = await ConnectAsync(_ => new KvUnknown("put9", 9, default).ToFailure());
        (await client.PutAsync(Key, new PutRequest(default))).Error.ShouldNotBeNull().Detail.ShouldContain("put9 in version 9");
    }

    [Fact]
    public async Task A_cancelled_call_stops_waiting()
    {
        using var cancelled = new CancellationTokenSource();
        AkkaKvClusterClient client = await ConnectAsync(_ =>
        {
            cancelled.Cancel();
            return null;
        });
        await Should.ThrowAsync<OperationCanceledException>(async () => await client.GetAsync(Key, cancellationToken: cancelled.Token));
    }

    [Fact]
    public async Task Requests_past_the_limit_are_refused_as_busy()
    {
        var arrived = new TaskCompletionSource();
        AkkaKvClusterClient client = await ConnectAsync(
            _ =>
            {
                arrived.TrySetResult();
                return null;
            },
            Short with { RequestsMax = 1 });
        Task<KvWriteResponse> first = client.PutAsync(Key, new PutRequest(default)).AsTask();
        await arrived.Task;
        (await client.GetAsync(Key)).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.Busy);
        await first;
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData("id", 2)]
    public async Task A_strong_write_is_repeated_only_with_an_id_and_a_later_refusal_leaves_its_outcome_unknown(string? id, int expected)
    {
        int attempts = 0;
        KvError[] errors = [NodeErrors.NoResponse("It timed out.", isRead: false), new(KvErrorCode.InsufficientStorage, "It is full.")];
        AkkaKvClusterClient client = await ConnectAsync(request =>
            request is KvExecute ? new KvExecuteResponse(null, errors[attempts++]) : new KvGetResponse([], null, Quorum));

        KvResult<StrongResult> result = await client.ExecuteAsync(new("strong:b", [new(StepKind.Put, Key.Name)]) { Id = id });

        (result.Error, attempts).ShouldBe((errors[0], expected));
    }

    [Fact]
    public async Task A_write_that_finds_no_gateway_is_not_attempted()
    {
        AkkaKvClusterClient client = await ConnectAsync(_ => null, Short);
        await _cluster!.KillAsync(_cluster.Contacts.Single());

        KvError error = (await client.PutAsync(Key, new PutRequest(default))).Error.ShouldNotBeNull();

        (error.Outcome, error.Retryable).ShouldBe((KvOutcome.NotAttempted, true));
    }

    [Fact]
    public async Task When_the_contact_dies_the_next_read_and_the_next_write_succeed_within_their_deadline()
    {
        _cluster = await GatewayCluster.StartAsync(2, contact => FakeGateway.Props(
            message => message is KvGet
                ? new KvGetResponse([], null, Quorum with { Coordinator = contact })
                : new KvWriteResponse("1.1", null, 1, Quorum with { Coordinator = contact }),
            _received));
        AkkaKvClusterClient client = Client(new AkkaKvClusterClientOptions { Contacts = [.. _cluster.Contacts] });
        string contact = (await client.GetAsync(Key)).Quorum.ShouldNotBeNull().Coordinator;

        await _cluster.KillAsync(contact);

        var read = await client.GetAsync(Key);
        read.Error.ShouldBeNull();
        read.Quorum.ShouldNotBeNull().Coordinator.ShouldNotBe(contact);
        (await client.PutAsync(Key, new PutRequest(default))).Error.ShouldBeNull();
    }

    [Fact]
    public void A_system_without_the_settings_is_refused_with_what_to_do()
    {
        string[] contacts = ["akka.tcp://system@127.0.0.1:1"];
        using var bare = ActorSystem.Create("bare");
        Should.Throw<InvalidOperationException>(() => AkkaKvClusterClient.Connect(bare, contacts)).Message.ShouldContain("provider");
        using var remote = ActorSystem.Create("remote", "akka { actor.provider = remote, remote.dot-netty.tcp.port = 0 }");
        Should.Throw<InvalidOperationException>(() => AkkaKvClusterClient.Connect(remote, contacts)).Message.ShouldContain("Config");
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("127.0.0.1:7101")]
    [InlineData("akka://local")]
    public void A_contact_that_is_no_address_is_refused(string contact) =>
        Should.Throw<ArgumentException>(() => AkkaKvClusterClient.Connect(Sys, contact)).Message.ShouldContain(contact);

    [Fact]
    public void At_least_one_contact_is_required() => Should.Throw<ArgumentException>(() => AkkaKvClusterClient.Connect(Sys));

    private static AkkaKvClusterClientOptions Short { get; } = new()
    {
        Contacts = [],
        Deadline = TimeSpan.FromSeconds(4),
        AttemptTimeout = TimeSpan.FromSeconds(2),
    };

    private async Task<AkkaKvClusterClient> ConnectAsync(
        Func<object, object?> answer, AkkaKvClusterClientOptions? options = null)
    {
        _cluster = await GatewayCluster.StartAsync(1, _ => FakeGateway.Props(answer, _received));
        return Client((options ?? new AkkaKvClusterClientOptions { Contacts = [] }) with { Contacts = [.. _cluster.Contacts] });
    }

    private AkkaKvClusterClient Client(AkkaKvClusterClientOptions options)
    {
        var client = new AkkaKvClusterClient(Sys, options, TimeProvider.System);
        _clients.Add(client);
        return client;
    }
}
