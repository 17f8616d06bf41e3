using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tiering;

/// <summary>A server whose tier is a directory, for the tests of one class.</summary>
public sealed class TieredSite : IAsyncLifetime
{
    internal const string NothingLocal = "-c remote.storage.enable=true -c local.retention.bytes=0";

    internal TemporaryDirectory Tier { get; } = new();

    internal Site Site { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Site = await StartAsync(Tier.Path, null, []);

    public async ValueTask DisposeAsync()
    {
        await Site.DisposeAsync();
        Tier.Dispose();
    }

    internal static Task<Site> StartAsync(string tier, string? data, Dictionary<string, string> settings)
    {
        var options = new StreamCoordServerOptions
        {
            DataDirectory = data,
            Settings = { ["Tier:Location"] = tier, ["Tier:DeleteDelayMs"] = "200" },
        };
        settings.ToList().ForEach(options.Settings.Add);
        return Site.StartAsync(options);
    }

    internal static Task AwaitLocalStartAsync(Site site, string topic, long offset) =>
        Poll.ForAsync(() => site.Partition(topic).FindOffset(OffsetTimestamps.EarliestLocal), found => found.Offset.Value == offset);
}
