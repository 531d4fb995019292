using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Node.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Extensions.Tests.Buckets;

[Collection(nameof(ClusterFixture))]
public sealed class RegistrationTests(ClusterFixture cluster)
{
    [Fact]
    public async Task One_client_serves_all_interfaces_and_a_keyed_one_is_another()
    {
        string name = ClusterFixture.NewName();
        IConfiguration configuration = With(
            ("ConnectionStrings:AkkaKv", string.Join(", ", cluster.Urls)), ("ConnectionStrings:other", "http://other:1"));
        await using ServiceProvider services = new ServiceCollection()
            .AddAkkaKvClient(configuration).AddKeyedAkkaKvClient(configuration, "other")
            .AddAkkaKvBucket<string>(name).AddAkkaKvBucket<int>("a").AddAkkaKvBucket<int>("b")
            .BuildServiceProvider();
        await services.GetRequiredService<IBucket<string>>().PutAsync("key", "value");
        (await cluster.Embedded.Bucket<string>(name).GetAsync("key")).ShouldBe("value");
        services.GetRequiredService<IStrongStore>().ShouldBeSameAs(services.GetRequiredService<AkkaKvClient>());
        services.GetRequiredKeyedService<IStrongStore>("other").ShouldNotBeSameAs(services.GetRequiredService<IStrongStore>());
        services.GetRequiredKeyedService<IBucket<int>>("a").Name.ShouldBe("a");
        Assert.Throws<InvalidOperationException>(services.GetRequiredService<IBucket<int>>).Message.ShouldContain("FromKeyedServices");
    }

    [Fact]
    public void Every_number_switch_and_duration_is_a_setting()
    {
        foreach (var property in typeof(AkkaKvClientOptions).GetProperties().Where(property => property.PropertyType.IsValueType))
        {
            string text = property.GetValue(new AkkaKvClientOptions()) switch
            {
                bool isOn => $"{!isOn}",
                TimeSpan duration => $"{2 * duration}",
                _ => "77",
            };
            $"{property.GetValue(AkkaKvClientOptions.From(With(($"AkkaKv:Client:{property.Name}", text))))}".ShouldBe(text);
        }

        AkkaKvClientOptions.From(With(("akkakv:client:deadline", "5s"))).Deadline.ShouldBe(TimeSpan.FromSeconds(5));
    }

    [Theory]
    [InlineData("AkkaKv:Client:Deadline", "5", "must be a duration")]
    [InlineData("AkkaKv:Client:Dedline", "5s", "Did you mean Deadline?")]
    [InlineData("AkkaKv:Client:Endpoints:0", "http://kv", "ConnectionStrings")]
    [InlineData("AkkaKv:Client:Security:Password", "secret", "a User and a Password")]
    [InlineData("ConnectionStrings:AkkaKv", "kv:7001,password=secret", "list of URLs")]
    [InlineData("AkkaKv:ConnectionString", "http://kv", "ConnectionStrings:AkkaKv")]
    [InlineData("ConnectionStrings:AkkaKv", "", "list of URLs")]
    public void An_invalid_setting_is_refused_without_its_secrets(string name, string value, string expected)
    {
        string message = Assert.Throws<ArgumentException>(() => AkkaKvClientOptions.From(With((name, value)))).Message;
        message.ShouldContain(expected);
        message.ShouldNotContain("secret");
    }

    [Fact]
    public void Only_the_default_name_falls_back_to_the_local_cluster()
    {
        AkkaKvClientOptions.From(With()).Endpoints.ShouldBe(new AkkaKvClientOptions().Endpoints);
        Assert.Throws<ArgumentException>(() => AkkaKvClientOptions.From(With(), "kv")).Message.ShouldContain("ConnectionStrings:kv");
        Assert.Throws<ArgumentException>(() => AkkaKvClientOptions.From(With().GetSection("AkkaKv")));
    }

    [Theory]
    [InlineData("Client:Deadline", false)]
    [InlineData("Clients:Deadline", true)]
    public void A_node_leaves_the_settings_of_a_client_alone(string name, bool isRefused) =>
        OptionsReader.Read([new SettingValue(name, "5s", SettingOrigin.Default)], []).Errors
            .Any(error => error.Contains(name, StringComparison.Ordinal)).ShouldBe(isRefused);

    private static IConfiguration With(params (string Name, string? Value)[] settings) =>
        new ConfigurationBuilder().AddInMemoryCollection(settings.ToDictionary()).Build();
}
