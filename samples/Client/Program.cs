using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client;

// Puts apples into a cart that other clients may change at the same time. With a local cluster
//   dotnet run -c Release --project src/AkkaKv.Server
// it is run as
//   dotnet run -c Release --project samples/Client
using var client = AkkaKvClient.Connect(new Uri("http://127.0.0.1:7001"), new Uri("http://127.0.0.1:7002"));
var key = EntryKey.FromText("baskets", "alice");

var result = await client.GetAsync(key);
if (!result.TryGetValue(out EntrySnapshot? read, out KvError? error))
{
    Console.WriteLine($"{error.Slug}: {error.Detail}");
    return;
}

byte[] merged = Merge(read.Siblings);                     // none, one, or several concurrent values
var put = new PutRequest(merged, "application/json", read.Context);
WriteReceipt receipt = (await client.PutAsync(key, put, new RequestOptions(W: 2))).Value;
Console.WriteLine($"The cart holds {JsonSerializer.Deserialize<string[]>(merged)!.Length} articles. Values of the key: {receipt.Siblings}");

// A cart is an array of articles. The merged cart holds the articles of every value.
static byte[] Merge(IEnumerable<Sibling> carts)
{
    var articles = new SortedSet<string>(StringComparer.Ordinal) { "apples" };
    foreach (Sibling cart in carts)
        articles.UnionWith(JsonSerializer.Deserialize<string[]>(cart.Value.Span)!);
    return JsonSerializer.SerializeToUtf8Bytes(articles);
}
