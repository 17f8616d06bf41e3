using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tables;

/// <summary>Starts a server for tables, and reads them through its catalog.</summary>
internal static class TableSite
{
    public const string Catalog = "/iceberg/v1";

    /// <summary>A busy machine must not make a table stale.</summary>
    public static Task<Site> StartAsync(string? data = null, params (string Key, string Value)[] settings)
    {
        var options = new StreamCoordServerOptions { DataDirectory = data, Settings = { ["Tables:FreshWaitMs"] = "120000" } };
        Array.ForEach(settings, setting => options.Settings[setting.Key] = setting.Value);
        return Site.StartAsync(options);
    }

    public static HttpClient Http(this Site site) =>
        new() { BaseAddress = site.Server.HttpAddress, Timeout = RealTime.Limit(seconds: 180) };

    public static async Task<JsonNode> LoadAsync(this Site site, string table, string space = "default")
    {
        using HttpClient http = site.Http();
        using HttpResponseMessage response = await http.GetAsync($"{Catalog}/namespaces/{space}/tables/{table}");
        Assert.True(response.StatusCode == HttpStatusCode.OK, await response.Content.ReadAsStringAsync());
        return (await response.Content.ReadFromJsonAsync<JsonNode>())!;
    }

    /// <summary>Loads a table without a schema, and returns its rows as <see cref="Site.ReadAsync"/> returns records.</summary>
    public static async Task<string> QueryAsync(this Site site, string table)
    {
        using HttpClient http = site.Http();
        return string.Join(
            ' ',
            (await CatalogScan.ReadAsync(http, await site.LoadAsync(table))).Select(row => $"{row.Offset}:{row.Value}")
        );
    }
}
