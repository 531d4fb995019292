using Akka.Configuration;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>The file of <c>Akka:Hocon</c> is read whole or refused.</summary>
public sealed class StandaloneHoconTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Fact]
    public void The_file_takes_precedence()
    {
        Config hocon = Read("akka.loglevel = INFO\nakkakv.sharding.retry-interval = 7s"u8);
        hocon.GetString("akka.loglevel").ShouldBe("INFO");
        hocon.GetTimeSpan("akkakv.sharding.retry-interval").ShouldBe(TimeSpan.FromSeconds(7));
    }

    [Fact]
    public void Akka_shows_the_release_of_a_server() =>
        Read("akka.loglevel = INFO"u8).GetString("akka.cluster.app-version").ShouldMatch(@"^(?!0\.0\.0)\d+\.\d+\.\d+$");

    [Fact]
    public void Settings_that_a_server_does_not_read_there_are_refused() =>
        Refusal("akkakv.cluster.w = 3"u8).ShouldContain("akkakv.cluster.w, which a server does not read there. Set cluster:w instead.");

    [Fact]
    public void Bytes_that_are_not_UTF8_are_refused_with_their_offset() =>
        Refusal([.. "akka.loglevel = \"INFO"u8, 0xFF, (byte)'"']).ShouldContain("must be UTF-8; its byte 21 is not");

    private string Refusal(ReadOnlySpan<byte> content)
    {
        byte[] bytes = content.ToArray();
        return Should.Throw<AkkaKvConfigurationException>(() => Read(bytes)).Message;
    }

    private Config Read(ReadOnlySpan<byte> content)
    {
        File.WriteAllBytes(_path, content.ToArray());
        AkkaKvOptions options = AkkaKvOptions.Of(new Dictionary<string, string>
        {
            ["Cluster:N"] = "1",
            ["Cluster:R"] = "1",
            ["Cluster:W"] = "1",
            ["Cluster:Members:0:Name"] = "a",
            ["Cluster:Members:0:Endpoint"] = "127.0.0.1:1",
            ["Cluster:Members:0:Http"] = "http://127.0.0.1:2",
            ["Node:Name"] = "a",
            ["Node:PeerListen"] = "127.0.0.1:1",
            ["Akka:Hocon"] = _path,
        });
        return StandaloneHocon.Of(options.Settings, 3, isFounder: true);
    }
}
