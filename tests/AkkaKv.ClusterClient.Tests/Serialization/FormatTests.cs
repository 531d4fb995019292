using System.Runtime.Serialization;
using Akka.Actor;
using Akka.TestKit.Xunit;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Serialization;
using AkkaKv.ClusterClient.Tests.Messages;

namespace AkkaKv.ClusterClient.Tests.Serialization;

/// <summary>The bytes on the wire, which releases must keep, and what becomes of bytes of another release.</summary>
public sealed class FormatTests : TestKit
{
    private static readonly Dictionary<string, string> Golden = new(StringComparer.Ordinal)
    {
        ["get"] = "get1 080152080a060a016212016b",
        ["get with options"] = "get1 080152200a0d0a01621208d0bad0bbd18ed187120b080610041802200128b81718a08d06",
        ["put"] = "put1 08015a0b0a060a016212016b1a0176",
        ["put with options"] =
            "put1 08015a380a070a0162120200ff120b080610041802200128b8171a0176220a746578742f706c61696e2a0301020330f6a1b697996"
            + "83880bab7034001",
        ["delete"] = "delete1 080162080a060a016212016b",
        ["delete with options"] = "delete1 0801620f0a060a016212016b120220001a0104",
        ["ids"] = "ids1 08016a021001",
        ["ids of a scheme"] = "ids1 08016a05080410e807",
        ["configuration request"] = "config1 08017200",
        ["member request"] = "member1 08017a00",
        ["nothing found"] = "get1r 0801f201121a1008031002180320012a066e6f64652d31",
        ["values"] =
            "get1r 0801f201480a220a03312e371201761a0a746578742f706c61696e20f6b183c5986828f6a1b69799680a0c0a03322e3920f6b183"
            + "c59868120209091a1008031002180320012a066e6f64652d31",
        ["failed read"] =
            "get1r 0801f2014a22480a1271756f72756d2d6e6f742d72656163686564121a546f6f20666577207265706c6963617320616e73776572"
            + "65642e18012001280230013a066e6f64652d323a066e6f64652d33",
        ["written"] = "write1r 0801fa011c0a03312e381201051801221008031002180320012a066e6f64652d31",
        ["failed write"] = "write1r 0801fa01112a0f0a04627573791205427573792e2001",
        ["lease"] = "lease1 08018201140a10000102030405060708090a0b0c0d0e0f1005",
        ["release"] = "release1 08018a01140a10000102030405060708090a0b0c0d0e0f1006",
        ["leased"] = "worker1r 08019a02160a14080110021803200428053006380740084809500a",
        ["released"] = "worker1r 08019a02021001",
        ["not leased"] = "worker1r 08019a021e1a1c0a0f6964732d756e617661696c61626c6512094e6f206c656173652e",
        ["new ids"] = "ids1r 080182021f0a01310a013212175468652074696d65206269747320656e6420736f6f6e2e",
        ["no ids"] = "ids1r 080182021e1a1c0a0f6964732d756e617661696c61626c6512094e6f206c656173652e",
        ["not founded"] = "config1r 08018a02030a0163",
        ["configuration"] = "config1r 08018a02070a016312020100",
        ["member"] =
            "member1r 08019202500a066e6f64652d31120d31302e302e302e313a373130311a14687474703a2f2f31302e302e302e313a373030302"
            + "1000000000000f83f2a067a6f6e652d61321030303030303030303030303030306666",
        ["changed"] = "changed1r 0801120137c2021a080212060a016212016b1a03312e3222010328013201633a016e",
        ["decode"] = "decode1 0801aa01020805",
        ["decoded"] = "decode1r 0801ba020f100518f6b183c59868200128023003",
        ["events"] = "poll1r 0801b20226121a080212060a016212016b1a03312e3222010328013201633a016e120208031a016322016e",
        ["execute"] = "execute1 080192012e0a01621221080112016b180020042a016b32017438f6b183c5986842016f48d00f500158a01f1a016920b8172809",
        ["execute in another bucket"] = // Its kind is 257, which the previous release refuses.
            "execute1 08019201340a0162122708810212016b180020042a016b32017438f6b183c5986842016f48d00f500158a01f62016368061a016920b8172809",
        ["executed"] = "execute1r 0801a2022c12060a016212016b1801221e080712016b1a017420f6b183c5986828f6b183c5986832016f380142016b2200",
        ["head"] = "get1 0801120137520c0a060a016212016b12023801",
        ["keys"] = "list1r 0801aa021112060a016212016b190600000000000000",
        ["list"] = "list1 08019a01130a016212016b180a2106000000000000002809",
        ["mismatch"] = "write1r 08011200fa01212a170a13707265636f6e646974696f6e2d6661696c656440013a060a016212016b",
        ["poll"] = "poll1 0801a201110a016212016b180122016328b0ea013009",
        ["subscribe"] = "subscribe1 0801120137b2010428b0ea01",
        ["summary"] = "get1r 0801f201110a070a03312e3738092a060a016212016b",
        ["unsubscribe"] = "unsubscribe1 0801ba010f0a016212016b180122016328b0ea01",
        ["unsubscribed"] = "unsubscribe1r 0801ca02200a0d0a04627573791205427573792e120f0a016212016b180122016328b0ea01",
        ["failure"] = "failure1r 08019203200a150a096e6f742d72656164791208556e6b6e6f776e2e12057363616e321801",
        ["link"] = "link1 0801c20100",
        ["linked"] = "link1r 0801d2021b0a17616b6b612e7463703a2f2f7340683a312f757365722f671009",
        ["frame"] = "frame1 0801ca01190a0f0801120467657431180520022a016b0a04080220031009",
        ["counted"] = "count1r 0801e2020d10041805210600000000000000",
        ["configure"] = "bucket1 0801d2013b08031201621a277b2277223a312c2264656661756c7454746c223a2230303a30303a30312e35303030303030227d"
            + "220b080610041802200128b817",
        ["count"] = "count1 0801da01120a016212016b18d00f210600000000000000",
        ["buckets"] = "bucket1r 0801da027a12515b7b226e616d65223a2262222c226e223a332c2272223a322c2277223a312c226c617374577269746557696"
            + "e73223a747275652c226b657973223a342c2273657474696e6773223a7b2272223a327d7d5d1a257b22756e636f6e6669726d6564223a5"
            + "b226e225d2c2264656c657465644b657973223a357d",
        ["part"] = "get1r 0801f2012732250409016bfbd8c1a28c340101630101730000020301016e016bfbd8c1a28c34000400000001",
        ["get of a part"] = "get1 0801524a0a060a016212016b1240080610041802200128b817423301032fc3a4010163010001016601017401017307feffffffffffffffff"
            + "01010101000000000000e0bf01000000000000004000",
    };

    private KvSerializer Serializer => new((ExtendedActorSystem)Sys);

    public static TheoryData<string> Names => [.. AllMessages.Named.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_bytes_of_each_message_stay_the_same(string name) =>
        Text(AllMessages.Named[name]).ShouldBe(Golden.GetValueOrDefault(name));

    [Theory]
    [MemberData(nameof(Names))]
    public void Messages_of_earlier_builds_are_read(string name)
    {
        string[] parts = Golden[name].Split(' ');
        var read = (IKvMessage)Serializer.FromBinary(Convert.FromHexString(parts[1]), parts[0]);
        MessageText.Of(read).ShouldBe(MessageText.Of(AllMessages.Named[name]));
    }

    [Fact]
    public void Reading_a_frame_does_not_copy_its_piece()
    {
        byte[] piece = new byte[60_000];
        new Random(1).NextBytes(piece);
        byte[] bytes = Serializer.ToBinary(new KvFrame([new(-1, "get1r", 1_000_000, 120_000, piece)], 70_000));
        long before = GC.GetAllocatedBytesForCurrentThread();

        var frame = (KvFrame)Serializer.FromBinary(bytes, "frame1");

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(piece.Length / 4);
        (frame.Parts.Single() with { Bytes = default }).ShouldBe(new FramePart(-1, "get1r", 1_000_000, 120_000, default));
        frame.Parts[0].Bytes.ToArray().ShouldBe(piece);
    }

    [Fact]
    public void A_known_request_in_a_newer_version_is_unknown_and_gets_a_failure()
    {
        byte[] bytes = Serializer.ToBinary(new KvGet("b", "k"));
        bytes[1] = KvUnknown.NewestVersion + 1;
        var unknown = Serializer.FromBinary(bytes, "get1").ShouldBeOfType<KvUnknown>();
        (unknown.Manifest, unknown.Version, unknown.IsRequest).ShouldBe(("get1", KvUnknown.NewestVersion + 1, true));
        KvFailure failure = unknown.ToFailure();
        (failure.Manifest, failure.Version).ShouldBe(("get1", KvUnknown.NewestVersion));
        failure.Error.Detail.ShouldContain("get1 in version 2");
    }

    [Theory]
    [InlineData("get2", true)]
    [InlineData("get123", true)]
    [InlineData("watch1", true)]
    [InlineData("order1", true)]
    [InlineData("get2r", false)]
    public void An_unknown_manifest_is_a_request_or_a_response_by_its_last_letter(string manifest, bool isRequest) =>
        Serializer.FromBinary([0x08, 1], manifest).ShouldBeOfType<KvUnknown>().IsRequest.ShouldBe(isRequest);

    [Theory]
    [InlineData("")]
    [InlineData("get")]
    [InlineData("getr")]
    [InlineData("1")]
    [InlineData("get0")]
    [InlineData("get1rr")]
    [InlineData("get1x")]
    [InlineData("Get1")]
    [InlineData("get-1")]
    [InlineData("get1234")]
    [InlineData("abcdefghijklmnopq1")]
    public void Another_serializers_manifest_is_refused(string manifest) =>
        Should.Throw<SerializationException>(() => Serializer.FromBinary([0x08, 1], manifest));

    [Theory]
    [InlineData("get1", "")]
    [InlineData("get1", "0800")]
    [InlineData("get1", "08")]
    [InlineData("get1", "08ffffffffffffffffffff01")]
    [InlineData("get1", "0801")]
    [InlineData("frame1", "0801")]
    [InlineData("frame1", "0801ca01040a022a05")]
    [InlineData("get1", "08015200")]
    [InlineData("get1", "08015a00")]
    [InlineData("get1", "080152ff")]
    [InlineData("get1", "0801520a0a")]
    [InlineData("get1", "08010b")]
    [InlineData("get1", "ff")]
    [InlineData("scan2", "")]
    [InlineData("scan2", "0a")]
    [InlineData("failure1r", "0801920300")]
    public void Malformed_bytes_are_refused(string manifest, string bytes) =>
        Should.Throw<SerializationException>(() => Serializer.FromBinary(Convert.FromHexString(bytes), manifest));

    [Fact]
    public void A_message_with_too_many_fields_is_refused_before_it_is_parsed()
    {
        // A million empty siblings: two bytes each on the wire, a hundred in memory.
        byte[] siblings = [.. Enumerable.Repeat<byte[]>([0x0A, 0], 1_000_000).SelectMany(sibling => sibling)];
        byte[] bytes = [0x08, 1, 0xF2, 1, 0x80, 0x89, 0x7A, .. siblings];
        Should.Throw<SerializationException>(() => Serializer.FromBinary(bytes, "get1r")).Message.ShouldContain("found 1000000");
    }

    [Fact]
    public void A_message_that_is_too_large_is_refused_on_both_sides()
    {
        Should.Throw<SerializationException>(() => Serializer.ToBinary(new KvGet("b", new string('k', 200_000))));
        Should.Throw<SerializationException>(() => Serializer.FromBinary(new byte[200_000], "get1"));
    }

    [Fact]
    public void Fields_of_a_newer_release_are_ignored()
    {
        byte[] bytes = [.. Serializer.ToBinary(new KvMemberRequest()), 0xA0, 0x06, 1];
        Serializer.FromBinary(bytes, "member1").ShouldBe(new KvMemberRequest());
    }

    [Fact]
    public void Ids_of_a_newer_scheme_are_an_unknown_request()
    {
        byte[] bytes = [0x08, 1, 0x6A, 2, 0x08, 100];
        Serializer.FromBinary(bytes, "ids1").ShouldBeOfType<KvUnknown>().IsRequest.ShouldBeTrue();
    }

    [Fact]
    public void An_object_of_another_type_is_refused() => Should.Throw<ArgumentException>(() => Serializer.ToBinary("text"));

    private string Text(IKvMessage message) => $"{Serializer.Manifest(message)} {Convert.ToHexStringLower(Serializer.ToBinary(message))}";
}
