namespace StreamCoord.Server;

/// <summary>The options of StreamCoord inside an app's silo.</summary>
public sealed class StreamCoordSiloOptions
{
    /// <summary>Silo options by key, such as <c>Kafka:Endpoint</c>. They override the app's <c>StreamCoord</c> section.</summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>Adds or replaces StreamCoord's services, which are separate from the app's.</summary>
    public Action<IServiceCollection>? ConfigureServices { get; set; }

    /// <summary>How long the app's startup waits. It is limited, because a node may need silos that start after this one.</summary>
    internal TimeSpan StartupWait { get; set; } = TimeSpan.FromSeconds(10);
}
