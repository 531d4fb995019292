using System.Text.Json;
using System.Xml.Linq;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace AkkaKv.Extensions.DataProtection;

/// <summary>A key ring as one strong list of XML texts.</summary>
/// <remarks>Every failure throws: for an empty ring, Data Protection would create a new key and reject all existing cookies.</remarks>
internal sealed class KeyRingStore(IStrongBucket bucket, string key) : IXmlRepository
{
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        StepResult ring = Blocking.Run(() => bucket.GetAsync(key).AsTask()).Value;
        if (ring.Version == 0)
            return [];
        if (ring.ContentType != ContentTypes.Structured)
            throw new InvalidDataException($"The value of '{key}' is not a key ring. Restore it from a backup, or use another key.");
        using var list = JsonDocument.Parse(ring.Value);
        return [.. list.RootElement.EnumerateArray().Select(static xml => XElement.Parse(xml.GetString()!))];
    }

    // The id lets the client repeat the write after an unknown outcome.
    public void StoreElement(XElement element, string friendlyName)
    {
        string xml = element.ToString(SaveOptions.DisableFormatting);
        _ = Blocking.Run(() => RequestId.SendAsync(TimeProvider.System, AppendAsync).AsTask()).Value;

        ValueTask<KvResult<StrongResult>> AppendAsync(string id) => bucket.UpdateAsync(key, new Update { Id = id }.Push("", xml));
    }
}
