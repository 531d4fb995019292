using Akka.Actor;
using Akka.Serialization;
using AkkaKv.ClusterClient.Serialization;

namespace AkkaKv.Host.AkkaNet.Gateway;

[Obsolete("Use KvSerializer.")]
internal sealed class TranslatingSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private readonly KvSerializer _current = new(system);

    public override int Identifier => _current.Identifier;

    public override string Manifest(object o) => _current.Manifest(Translation.ToCurrent(o));

    public override byte[] ToBinary(object obj) => _current.ToBinary(Translation.ToCurrent(obj));

    public override object FromBinary(byte[] bytes, string manifest) => Translation.ToObsolete(_current.FromBinary(bytes, manifest));
}
