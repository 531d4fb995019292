using System.Runtime.Serialization;
using Akka.Actor;
using Akka.TestKit.Xunit;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Serialization;
using AkkaKv.ClusterClient.Tests.Messages;
using FsCheck;
using FsCheck.Fluent;

namespace AkkaKv.ClusterClient.Tests.Serialization;

/// <summary>What holds for every message and for all bytes.</summary>
public sealed class SerializerPropertyTests : TestKit
{
    private static readonly Gen<byte[]> Bytes = ArbMap.Default.GeneratorFor<byte[]>();
    private static readonly Gen<string> Text = Gen.Elements("", "b", "text/plain", "größe", "ключ", new string('x', 300));

    private static readonly Gen<RequestOptions> Options =
        from n in Maybe(ArbMap.Default.GeneratorFor<int>())
        from r in Maybe(ArbMap.Default.GeneratorFor<int>())
        from w in Maybe(ArbMap.Default.GeneratorFor<int>())
        from mode in Maybe(Gen.Elements(QuorumMode.Sloppy, QuorumMode.Strict, QuorumMode.Committed))
        from millis in Maybe(ArbMap.Default.GeneratorFor<int>())
        select new RequestOptions(n, r, w, mode, millis is { } value ? TimeSpan.FromMilliseconds(value) : null);

    private static readonly Gen<EntryKey> Key = from bucket in Text from name in Bytes select new EntryKey(bucket, name);

    private static readonly Gen<CausalContext?> Context =
        from present in Gen.Elements(true, false)
        from token in Bytes
        select present ? new CausalContext(token) : null;

    private static readonly Gen<string?> ContentType = Gen.OneOf(Gen.Constant<string?>(null), Text.Select(string? (text) => text));

    private static readonly Gen<DateTimeOffset?> Time =
        Maybe(Gen.Choose(int.MinValue, int.MaxValue).Select(millis => DateTimeOffset.FromUnixTimeMilliseconds(millis * 1000L)));

    private static readonly Gen<IKvMessage> Put =
        from key in Key
        from value in Bytes
        from contentType in ContentType
        from context in Context
        from expiresAt in Time
        from lastWriteWins in Maybe(Gen.Elements(true, false))
        from options in Options
        from seconds in Maybe(ArbMap.Default.GeneratorFor<int>())
        select (IKvMessage)new KvPut(key, new PutRequest(value, contentType, context, expiresAt, lastWriteWins))
        {
            Options = options,
            TimeToLive = seconds is { } timeToLive ? TimeSpan.FromSeconds(timeToLive) : null,
        };

    private static readonly Gen<Sibling> OneSibling =
        from tag in Text
        from value in Bytes
        from contentType in ContentType
        from writtenAt in Time
        from expiresAt in Time
        select new Sibling(tag, value, contentType, writtenAt ?? DateTimeOffset.UnixEpoch, expiresAt);

    private static readonly Gen<IKvMessage> GetResponse =
        from siblings in OneSibling.ListOf()
        from context in Context
        from code in Gen.Elements(Enum.GetValues<KvErrorCode>())
        from needed in Maybe(ArbMap.Default.GeneratorFor<int>())
        from failed in Gen.Elements(true, false)
        select (IKvMessage)new KvGetResponse(
            [.. siblings], context, null, failed ? new KvError(code, "why", KvOutcome.Indeterminate, true, needed) : null);

    private static readonly Gen<IKvMessage> Message = Gen.OneOf(
        Put,
        GetResponse,
        from key in Key from options in Options from bytes in Maybe(ArbMap.Default.GeneratorFor<int>())
        select (IKvMessage)new KvGet(key) { Options = options, ValueBytesMax = bytes },
        from key in Key from context in Context from options in Options
        select (IKvMessage)new KvDelete(key, context) { Options = options },
        Gen.Elements(AllMessages.Named.Values));

    private KvSerializer Serializer => new((ExtendedActorSystem)Sys);

    [Fact]
    public void Every_message_is_read_as_it_was_written() => Prop.ForAll(Message.ToArbitrary(), message =>
    {
        object read = Serializer.FromBinary(Serializer.ToBinary(message), Serializer.Manifest(message));
        return MessageText.Of((IKvMessage)read) == MessageText.Of(message);
    }).QuickCheckThrowOnFailure();

    [Fact]
    public void Damaged_bytes_are_a_message_or_refused() =>
        Prop.ForAll(Damaged().ToArbitrary(), IsReadOrRefused).QuickCheckThrowOnFailure();

    [Fact]
    public void Random_bytes_are_a_message_or_refused() => Prop.ForAll(
        (from manifest in Gen.Elements(KvMessageKinds.Names) from bytes in Bytes select (manifest, bytes)).ToArbitrary(),
        IsReadOrRefused).QuickCheckThrowOnFailure();

    private Gen<(string Manifest, byte[] Bytes)> Damaged() =>
        from message in Message
        let bytes = Serializer.ToBinary(message)
        from at in Gen.Choose(0, bytes.Length - 1)
        from value in ArbMap.Default.GeneratorFor<byte>()
        from cut in Gen.Elements(true, false)
        select (Serializer.Manifest(message), cut ? bytes[..at] : [.. bytes[..at], value, .. bytes[(at + 1)..]]);

    private bool IsReadOrRefused((string Manifest, byte[] Bytes) message)
    {
        try
        {
            return Serializer.FromBinary(message.Bytes, message.Manifest) is IKvMessage;
        }
        catch (SerializationException)
        {
            return true;
        }
    }

    private static Gen<T?> Maybe<T>(Gen<T> generator)
        where T : struct => Gen.OneOf(Gen.Constant<T?>(null), generator.Select(T? (value) => value));
}
