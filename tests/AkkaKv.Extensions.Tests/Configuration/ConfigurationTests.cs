using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Configuration;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.Extensions.Configuration;

namespace AkkaKv.Extensions.Tests.Configuration;

[Collection(nameof(ClusterFixture))]
public sealed class ConfigurationTests(ClusterFixture cluster) : IDisposable
{
    private readonly ConfigurationManager _settings = new();
    private readonly ConcurrentQueue<Exception> _errors = new();
    private string _bucket = "strong:" + ClusterFixture.NewName();
    private volatile bool _isDown;

    private AkkaKvConfigurationOptions Options => new() { RetryDelay = TimeSpan.FromMilliseconds(20), OnError = _errors.Enqueue };

    private IAkkaKvClient Unreliable => InterceptedClient.Of(cluster.Client, (_, call) => _isDown && call is EntryKey[] keys
        ? new ValueTask<IReadOnlyList<KvResult<EntrySnapshot>>>([.. keys.Select(_ => InterceptedClient.Outage)])
        : null);

    [Theory]
    [InlineData(true, "strong:")]
    [InlineData(false, "")]
    public async Task Settings_below_the_prefix_follow_writes_and_deletes(bool isEmbedded, string kind)
    {
        _bucket = kind + ClusterFixture.NewName();
        await PutAsync("shop/Prices:Currency", "€");
        await PutAsync("blog/Title", "News");
        _settings.AddAkkaKv(cluster.ClientOf(isEmbedded), _bucket, Options with { Prefix = "shop/" });
        _settings.GetChildren().ShouldHaveSingleItem()["currency"].ShouldBe("€");
        var token = ((IConfiguration)_settings).GetReloadToken();

        await PutAsync("shop/Open", "yes");
        await Wait.UntilAsync("the change is announced", () => token.HasChanged);
        _settings["Open"].ShouldBe("yes");
        (await cluster.Nodes[1].DeleteAsync(EntryKey.FromText(_bucket, "shop/Open"))).Error.ShouldBeNull();
        await UntilAsync("Open", null);
        _errors.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_key_that_is_written_after_the_first_listing_is_found()
    {
        await PutAsync("a", "1");
        _settings.AddAkkaKv(InterceptedClient.Before(cluster.Client, nameof(IKeyValueStore.GetManyAsync), 1, WriteAsync), _bucket);
        await UntilAsync("b", "2");

        Task WriteAsync() => PutAsync("b", "2");
    }

    [Fact]
    public async Task A_key_whose_event_was_lost_is_found()
    {
        _settings.AddAkkaKv(
            InterceptedClient.Of(cluster.Client, (_, call) => call is WatchQuery query ? LoseEvents(query) : null), _bucket);
        await PutAsync("a", "1");
        await UntilAsync("a", "1");

        object LoseEvents(WatchQuery query) => new ValueTask<KvResult<KeyEventPage>>(Task.Run<KvResult<KeyEventPage>>(async () =>
        {
            KeyEventPage page = (await cluster.Embedded.PollEventsAsync(query)).Value;
            return page with { Events = [.. page.Events.Select(static _ => new KeyEvent(KeyEventKind.Lost))] };
        }));
    }

    [Fact]
    public async Task Settings_stay_during_an_outage_and_catch_up_after_it()
    {
        await PutAsync("a", "old");
        _settings.AddAkkaKv(Unreliable, _bucket, Options);
        _isDown = true;
        await PutAsync("b", "added");
        await Wait.UntilAsync("two reloads have failed", () => _errors.Count >= 2);
        await PutAsync("a", "new");
        _settings["a"].ShouldBe("old");
        _isDown = false;
        await UntilAsync("a", "new");
        _settings["b"].ShouldBe("added");
    }

    [Fact]
    public async Task An_outage_at_the_start_throws_unless_the_source_is_optional()
    {
        await PutAsync("a", "1");
        _isDown = true;
        Assert.ThrowsAny<AkkaKvException>(() => new ConfigurationBuilder().AddAkkaKv(Unreliable, _bucket).Build());
        _settings.AddAkkaKv(Unreliable, _bucket, Options with { Optional = true });
        _errors.ShouldNotBeEmpty();
        _isDown = false;
        await UntilAsync("a", "1");
    }

    [Fact]
    public async Task A_callback_that_throws_does_not_end_the_watch()
    {
        _settings.AddAkkaKv(cluster.Embedded, _bucket, Options);
        ((IConfiguration)_settings).GetReloadToken().RegisterChangeCallback(static _ => throw new FormatException(), null);
        await PutAsync("a", "invalid");
        await Wait.UntilAsync("the failure is reported", () => !_errors.IsEmpty);
        await PutAsync("a", "valid");
        await UntilAsync("a", "valid");
    }

    [Fact]
    public async Task Too_many_keys_are_refused()
    {
        await Task.WhenAll(PutAsync("a", "1"), PutAsync("b", "2"));
        Should.Throw<InvalidDataException>(() => _settings.AddAkkaKv(cluster.Client, _bucket, new() { KeysMax = 1 }));
        _settings.AddAkkaKv(cluster.Client, _bucket, Options with { KeysMax = 1, Optional = true });
        _errors.First().ShouldBeOfType<InvalidDataException>();
    }

    [Theory]
    [InlineData(0xFE, 0x61)]
    [InlineData(0x61, 0xE9)]
    public async Task A_name_or_value_that_is_not_UTF8_is_refused(byte name, byte value)
    {
        (await cluster.Nodes[1].PutAsync(new EntryKey(_bucket, new[] { name }), new(new[] { value }))).Error.ShouldBeNull();
        Should.Throw<InvalidDataException>(() => _settings.AddAkkaKv(cluster.Client, _bucket)).Message.ShouldContain("UTF-8");
    }

    public void Dispose() => _settings.Dispose();

    private Task UntilAsync(string name, string? value) => Wait.UntilAsync($"{name} is {value}", () => _settings[name] == value);

    private async Task PutAsync(string key, string value) =>
        (await cluster.Nodes[1].PutAsync(EntryKey.FromText(_bucket, key), new(Encoding.UTF8.GetBytes(value)))).Error.ShouldBeNull();
}
