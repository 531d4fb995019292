using AkkaKv.Api;

namespace AkkaKv.Host.AkkaNet.Gateway;

[Obsolete("Use AkkaKv.ClusterClient.Messages.IKvMessage.")]
public interface IKvMessage;

[Obsolete("Use AkkaKv.ClusterClient.Messages.KvGet.")]
public sealed record KvGet(string Bucket, string Key, int? R = null) : IKvMessage;

[Obsolete("Use AkkaKv.ClusterClient.Messages.KvPut.")]
public sealed record KvPut(
    string Bucket, string Key, byte[] Value, string? ContentType = null, string? Context = null, int? W = null) : IKvMessage;

[Obsolete("Use AkkaKv.ClusterClient.Messages.KvDelete.")]
public sealed record KvDelete(string Bucket, string Key, string? Context = null, int? W = null) : IKvMessage;

[Obsolete("Use AkkaKv.Api.Sibling.")]
public sealed record KvValue(byte[] Value, string? ContentType);

[Obsolete("Use AkkaKv.ClusterClient.Messages.KvGetResponse.")]
public sealed record KvGot(IReadOnlyList<KvValue> Values, string? Context, KvError? Error) : IKvMessage;

[Obsolete("Use AkkaKv.ClusterClient.Messages.KvWriteResponse.")]
public sealed record KvWritten(string? Context, int Siblings, KvError? Error) : IKvMessage;
