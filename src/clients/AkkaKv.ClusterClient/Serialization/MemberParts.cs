using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The messages of a joining node: the cluster's configuration, and the description of a member.</summary>
internal static class MemberParts
{
    public static void Write(KvConfigurationRequest request, V1.Envelope envelope) =>
        envelope.ConfigurationRequest = new V1.ConfigurationRequest();

    public static void Write(KvMemberRequest request, V1.Envelope envelope) => envelope.MemberRequest = new V1.MemberRequest();

    public static void Write(KvConfigurationResponse response, V1.Envelope envelope) =>
        envelope.ConfigurationResponse = new V1.ConfigurationResponse
        {
            Cluster = response.Cluster,
            Configuration = Parts.Opaque(response.Configuration),
        };

    public static KvConfigurationResponse ReadConfiguration(V1.Envelope envelope) =>
        new(envelope.ConfigurationResponse.Cluster, envelope.ConfigurationResponse.Configuration.Memory);

    public static void Write(KvMemberResponse response, V1.Envelope envelope) => envelope.MemberResponse = new V1.MemberResponse
    {
        Name = response.Member.Name,
        Endpoint = response.Member.Endpoint,
        Http = response.Member.Http,
        Weight = response.Member.Weight,
        Zone = response.Member.Zone,
        StoreId = response.Member.StoreId,
        Datacenter = response.Member.Datacenter ?? "",
    };

    public static KvMemberResponse ReadMember(V1.Envelope envelope)
    {
        V1.MemberResponse member = envelope.MemberResponse;
        return new KvMemberResponse(
            new ClusterMember(member.Name, member.Endpoint, member.Http, member.Weight, member.Zone, member.StoreId)
            {
                Datacenter = member.Datacenter.Length > 0 ? member.Datacenter : null,
            });
    }
}
