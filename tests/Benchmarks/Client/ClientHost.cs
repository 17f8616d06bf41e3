using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;

namespace StreamCoord.Benchmarks.Client;

/// <summary>A client application in this process, for a silo in another process.</summary>
internal static class ClientHost
{
    /// <summary>Starts a host with the client library, connected to the silo that runs in the data directory.</summary>
    public static Task<IHost> StartAsync(string dataDirectory) =>
        StartAsync(dataDirectory, (builder, gateway, clusterId) =>
            builder.Services.AddStreamCoordClient(options => (options.Gateways, options.ClusterId) = ([gateway], clusterId))
        );

    /// <summary>Starts a host with a plain Orleans client, for direct grain calls.</summary>
    public static Task<IHost> StartOrleansAsync(string dataDirectory) =>
        StartAsync(dataDirectory, (builder, gateway, _) => builder.UseOrleansClient(orleans => orleans.UseStreamCoord(gateway)));

    /// <summary>The host's client.</summary>
    public static StreamCoordClient Client(this IHost host) => host.Services.GetRequiredService<StreamCoordClient>();

    private static async Task<IHost> StartAsync(string dataDirectory, Action<HostApplicationBuilder, string, string> addClient)
    {
        using JsonDocument endpoints = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(dataDirectory, "endpoints.json")));
        using var http = new HttpClient { BaseAddress = new Uri($"http://{endpoints.RootElement.GetProperty("http")}") };
        using JsonDocument clusters = JsonDocument.Parse(await http.GetStringAsync("/v3/clusters"));
        string clusterId = clusters.RootElement.GetProperty("data")[0].GetProperty("cluster_id").GetString()!;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        addClient(builder, endpoints.RootElement.GetProperty("gateway").GetString()!, clusterId);
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
