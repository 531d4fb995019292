using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using AkkaKv.Core.Kernel;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Wire.Tests.Codec;

/// <summary>
/// Pins the bytes of each type of message, which nodes of other releases must read. After a change of a message or of its generator, run
/// with <c>AKKAKV_REWRITE_WIRE=1</c>, and check that only the lines of that message differ.
/// </summary>
public sealed class RecordedBytesTests
{
    private const int Seeds = 50;

    [Fact]
    public void Every_message_has_the_recorded_bytes()
    {
        string[] lines =
        [
            .. Enumerable.Range(0, MessageGenerator.KindCount)
                .SelectMany(kind => Enumerable.Range(1, Seeds).Select(seed => new MessageGenerator((ulong)seed).OfKind(kind)))
                .GroupBy(message => message.GetType().Name)
                .Select(ofType => $"{ofType.Key} {HashOf(ofType)}")
                .Order(StringComparer.Ordinal),
        ];

        if (Environment.GetEnvironmentVariable("AKKAKV_REWRITE_WIRE") == "1")
            File.WriteAllText(RecordedFile(), string.Join('\n', lines) + "\n");
        string[] recorded = File.ReadAllLines(RecordedFile());
        lines.Except(recorded).ShouldBeEmpty("these messages have other bytes than recorded");
        lines.Length.ShouldBe(recorded.Length);
    }

    private static string HashOf(IEnumerable<Message> messages)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (Message message in messages)
        {
            WireCodec.Instance.Encode(MessageGenerator.Sender, ActorRole.Replica, 3, message, bytes);
            if (WireCodec.Instance.Packs(message))
                WireCodec.Instance.Pack(MessageGenerator.Sender, ActorRole.Replica, 3, message, bytes);
        }

        return Convert.ToHexString(SHA256.HashData(bytes.WrittenSpan), 0, 8);
    }

    private static string RecordedFile([CallerFilePath] string here = "")
    {
        string source = Path.GetDirectoryName(here)!;
        return Path.Combine(Directory.Exists(source) ? source : Path.Combine(AppContext.BaseDirectory, "Codec"), "recorded-bytes.txt");
    }
}
