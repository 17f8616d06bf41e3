using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tiering;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>A server that keeps deleted topics and has a tier, for the tests of one class.</summary>
public sealed class UndoSite : IAsyncLifetime
{
    internal const string Password = "a-long-password";

    internal TemporaryDirectory Tier { get; } = new();

    internal Site Site { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Site = await StartAsync(Tier.Path, data: null);

    public async ValueTask DisposeAsync()
    {
        await Site.DisposeAsync();
        Tier.Dispose();
    }

    internal static Task<Site> StartAsync(string tier, string? data) =>
        TieredSite.StartAsync(
            tier,
            data,
            new() { ["Topics:Defaults"] = "streamcoord.undo.ms=86400000", ["Kafka:SaslUsers"] = $"alice:{Password},bob:{Password}" }
        );
}

/// <summary>Reads what the tool lists.</summary>
internal static class UndoLists
{
    /// <summary>Returns the ids of a subject's changes, newest first.</summary>
    public static async Task<string[]> ListUndoAsync(this Site site, string name) =>
        [
            .. from change in JsonNode.Parse(await site.RunAsync("undo --output json"))!.AsArray()
            where (string?)change!["subject"]!["name"] == name
            select (string)change!["id"]!,
        ];

    public static async Task<string> FindUndoAsync(this Site site, string name) =>
        (await Poll.ForAsync(() => site.ListUndoAsync(name), ids => ids.Length > 0))[0];

    public static async Task<string> UndoAsync(this Site site, string name, string options = "") =>
        await site.RunAsync($"undo {await site.FindUndoAsync(name)} {options}");
}
