using Akka.Configuration;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The HOCON that an actor system needs to send and receive <see cref="Messages.IKvMessage"/>.</summary>
public static class KvMessageConfig
{
    /// <summary>The serializer and its binding, as text.</summary>
    public static string Hocon { get; } = Load();

    /// <summary>The same, to be a fallback of the program's own settings.</summary>
    public static Config Config { get; } = ConfigurationFactory.ParseString(Hocon);

    private static string Load()
    {
        using Stream stream = typeof(KvMessageConfig).Assembly.GetManifestResourceStream("AkkaKv.ClusterClient.messages.conf")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
