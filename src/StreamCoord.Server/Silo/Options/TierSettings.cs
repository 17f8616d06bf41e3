using StreamCoord.Log.Tiering;
using StreamCoord.Silo.Backups;

namespace StreamCoord.Silo.Options;

/// <summary>
/// The options of tiered storage. A bucket is reached with the same <see cref="S3Settings"/> as that of backups. Immutable.
/// </summary>
internal sealed class TierSettings
{
    /// <summary><c>Tier:Location</c>: where tiered topics keep their records.</summary>
    public required string Location { get; init; }

    public required IObjectStore Store { get; init; }

    public required TierOptions Options { get; init; }

    public static string? ReadLocation(SettingsReader settings) =>
        settings.Text("Tier:Location", accepted: "a directory, or s3://bucket/prefix");

    /// <summary>Returns null without a tier.</summary>
    /// <exception cref="StartRefusedException">A value is wrong.</exception>
    public static TierSettings? Read(SettingsReader settings)
    {
        var defaults = new TierOptions();
        var options = new TierOptions
        {
            ObjectBytes = settings.Number("Tier:ObjectBytes", defaults.ObjectBytes, 1_024, 512 * 1024 * 1024),
            UploadIntervalMs = settings.Number("Tier:UploadIntervalMs", defaults.UploadIntervalMs, 0, int.MaxValue),
            UploadBytesPerSecond = settings.Number("Tier:UploadBytesPerSecond", defaults.UploadBytesPerSecond, 0, long.MaxValue),
            CacheBytes = settings.Number("Tier:CacheBytes", defaults.CacheBytes, 8 * 1024 * 1024, long.MaxValue / 4),
            DeleteDelayMs = settings.Number("Tier:DeleteDelayMs", defaults.DeleteDelayMs, 100, int.MaxValue),
            ReadBack = settings.Flag("Tier:ReadBack", defaults.ReadBack),
        };
        return ReadLocation(settings) is { } location
            ? new TierSettings
            {
                Location = location,
                Store = StoreLocation.Open(location, S3Settings.Read(settings), "tier"),
                Options = options,
            }
            : null;
    }
}
