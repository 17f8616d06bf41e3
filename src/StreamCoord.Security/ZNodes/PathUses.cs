using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>Who uses a path.</summary>
public enum PathUse
{
    /// <summary>Only applications.</summary>
    Free,

    /// <summary>Both applications and the service have znodes below it.</summary>
    Shared,

    /// <summary>The service uses it and all below it.</summary>
    Reserved,
}

/// <summary>Decides where znodes of another tree may be copied to. Pure; thread-safe.</summary>
public static class PathUses
{
    /// <summary>Classifies a valid path whose parent is not reserved.</summary>
    public static PathUse Of(string path, ServiceRoot root)
    {
        string service = root.ToString();
        if (service.Length > path.Length && service[path.Length] == '/' && service.StartsWith(path, StringComparison.Ordinal))
        {
            return PathUse.Shared;
        }
        // The oldest znode of this name decides the service root at startup, and a copy brings its own age.
        if (path.EndsWith("/streamcoord/topics", StringComparison.Ordinal))
        {
            return PathUse.Reserved;
        }
        return ServiceZNodes.Find(ServiceZNodes.ToTablePath(path, root))?.Path switch
        {
            "/" or "/config" or "/zookeeper" or "/zookeeper/quota" => PathUse.Shared,
            "/zookeeper/quota/**" => PathUse.Free,
            null when !path.StartsWith("/zookeeper/", StringComparison.Ordinal) => PathUse.Free,
            _ => PathUse.Reserved,
        };
    }
}
