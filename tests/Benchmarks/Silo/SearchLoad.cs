using System.Diagnostics;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Searches by the last of six fields, in records of 100 bytes. A search runs on one thread.</summary>
internal static class SearchLoad
{
    private const int Records = 1_000_000;
    private const int Rounds = 7;

    private const string Avro = """
        {"type":"record","name":"Order","fields":[{"name":"customer","type":["null","string"]},{"name":"address","type":"string"},
          {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}},{"name":"items","type":"int"},
          {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},{"name":"orderId","type":"long"}]}
        """;

    private const string Proto = """
        syntax = "proto3"; import "google/protobuf/timestamp.proto";
        message Order {
          string customer = 1; string address = 2; double price = 3; int32 items = 4; google.protobuf.Timestamp at = 5; int64 order_id = 6;
        }
        """;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        await MeasureAsync(silo.Http, "AVRO", Avro, addressLength: 62);
        await MeasureAsync(silo.Http, "PROTOBUF", Proto, addressLength: 50);
    }

    private static async Task MeasureAsync(HttpClient http, string type, string schema, int addressLength)
    {
        string rest = $$"""{"customer":"Customer 12345678","address":"{{new string('x', addressLength)}}","price":19.99,"items":3""";
        using var lines = new StringContent(
            string.Join('\n', Enumerable.Range(0, Records).Select(id => $$"""{{rest}},"at":"2026-01-31T14:05:00Z","orderId":{{id}}}"""))
        );
        (await http.PostAsJsonAsync($"/subjects/{type}-value/versions", new { schemaType = type, schema })).EnsureSuccessStatusCode();
        (await http.PutAsync($"/v1/topics/{type}/records:import?value_format=schema", lines)).EnsureSuccessStatusCode();
        foreach (string order in new[] { "oldest", "newest" })
        {
            List<double> rates = [];
            for (int round = 0; round < Rounds; round++)
            {
                var watch = Stopwatch.StartNew();
                string events = await http.GetStringAsync($"/v1/records:search?topic={type}&json=$.orderId==500000&order={order}");
                rates.Add(
                    events.Contains("\"size_bytes\":100,", StringComparison.Ordinal)
                        ? Records / watch.Elapsed.TotalSeconds
                        : throw new InvalidOperationException(events)
                );
            }
            Console.WriteLine(
                $"{type}, {order} first: {rates.Order().ElementAt(Rounds / 2):N0} records/s ({rates.Min():N0} to {rates.Max():N0})"
            );
        }
    }
}
