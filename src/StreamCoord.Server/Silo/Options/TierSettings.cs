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
        TierOptions options = settings.Bind(new TierOptions());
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
