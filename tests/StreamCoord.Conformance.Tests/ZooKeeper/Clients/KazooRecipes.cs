using System.Collections.Concurrent;
using System.Text.Json;
using StreamCoord.Conformance.Tests.Kafka;

[assembly: AssemblyFixture(typeof(StreamCoord.Conformance.Tests.ZooKeeper.Clients.KazooRecipes))]

namespace StreamCoord.Conformance.Tests.ZooKeeper.Clients;

/// <summary>Runs kazoo_recipes.py once per service and shares the results between tests.</summary>
public sealed class KazooRecipes
{
    private readonly ConcurrentDictionary<string, Lazy<Task<Dictionary<string, string?>>>> _runs = new();

    /// <summary>The error of each case on the service, or null if the case passed.</summary>
    internal Task<Dictionary<string, string?>> RunAsync(string address) =>
        _runs.GetOrAdd(address, key => new(() => RunOnceAsync(key))).Value;

    private static async Task<Dictionary<string, string?>> RunOnceAsync(string address)
    {
        string[] lines = await ClientProgram.RunAsync(
            [],
            "/usr/bin/python3",
            Path.Combine(AppContext.BaseDirectory, "kazoo_recipes.py"),
            address
        );
        return lines
            .Select(line => JsonElement.Parse(line))
            .ToDictionary(line => line.GetProperty("name").GetString()!, line => line.GetProperty("error").GetString());
    }
}
