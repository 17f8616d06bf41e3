using System.Buffers.Text;
using System.Text;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="ZNodeOptions"/>, where the options and their ranges are documented.</summary>
internal static class ZNodeSettings
{
    private const int Sha1Bytes = 20;

    public static ZNodeOptions Read(SettingsReader settings, int requestBytesMax)
    {
        var defaults = new ZNodeOptions();
        ZNodeOptions options = settings.Bind(
            new ZNodeOptions
            {
                SuperDigest = ReadDigest(settings, "ZooKeeper:SuperDigest"),
                ServiceRoot = ReadServiceRoot(settings),
                // The default size limits follow the gateway's, so that the tree does not reject a request that the gateway accepted.
                DataBytesMax = Math.Clamp(requestBytesMax, defaults.DataBytesMax, ZNodeOptions.DataBytesLimit),
                MultiBytesMax = Math.Max(requestBytesMax, defaults.MultiBytesMax),
            }
        );
        options.SessionTimeoutMsMax = settings.Number(
            "ZooKeeper:SessionTimeoutMsMax",
            Math.Max(options.SessionTimeoutMsMax, options.SessionTimeoutMsMin),
            options.SessionTimeoutMsMin,
            int.MaxValue
        );
        return options;
    }

    private static ServiceRoot ReadServiceRoot(SettingsReader settings)
    {
        const string Key = "ZNodes:ServiceRoot";
        string path = settings.Text(Key, "/", "a znode path")!;
        return ServiceRoot.TryParse(path, out ServiceRoot? root)
            ? root
            : throw SettingsReader.Refuse(
                Key,
                path,
                "use a path such as /streamcoord, of letters, digits, '.', '_' and '-', outside /zookeeper, /keeper and /streamcoord/topics"
            );
    }

    private static string? ReadDigest(SettingsReader settings, string key)
    {
        const string Accepted = "user:base64(sha1(user:password))";
        string? digest = settings.Text(key, accepted: Accepted);
        if (digest is null)
        {
            return null;
        }
        int colon = digest.IndexOf(':', StringComparison.Ordinal);
        bool isDigest = colon > 0 && Base64.IsValid(Encoding.UTF8.GetBytes(digest[(colon + 1)..]), out int bytes) && bytes == Sha1Bytes;

        // Do not echo the value: it might be the cleartext password.
        return isDigest
            ? digest
            : throw SettingsReader.Refuse(key, "…", $"expected {Accepted}, such as super:D/InIHSb7yEEbrWz8b9l71RjZJU=");
    }
}
