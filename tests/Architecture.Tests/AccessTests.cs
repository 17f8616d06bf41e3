using StreamCoord.Security;

namespace StreamCoord.Architecture.Tests;

/// <summary>
/// Every Kafka API and every grain method that apps can call checks the client's permissions, except those that need none.
/// </summary>
public sealed class AccessTests
{
    /// <summary>Handlers that run before authentication, and those with which a client reports on itself.</summary>
    private static readonly string[] ForEverybody =
    [
        "ApiVersionsHandler",
        "SaslHandshakeHandler",
        "SaslAuthenticateHandler",
        "GetTelemetrySubscriptionsHandler",
        "PushTelemetryHandler",
    ];

    [Fact]
    public void EveryHandler_ChecksItsClientsPermissions()
    {
        string[] handlers =
        [
            .. Repository
                .Files("src/StreamCoord.Gateway.Kafka/Handlers", "Handler.cs")
                .Where(path => !ForEverybody.Contains(Path.GetFileNameWithoutExtension(path))),
        ];
        Assert.NotEmpty(handlers);

        Assert.DoesNotContain(handlers, path => !Repository.Read(path).Contains("context.Access", StringComparison.Ordinal));
    }

    /// <summary>Every public grain method needs an entry in the permission table. Apps cannot call a method that has none.</summary>
    [Fact]
    public void EveryMethodOfAPublicGrain_DeclaresItsPermissions()
    {
        Type[] grains =
        [
            .. Repository
                .LoadAssemblies()
                .SelectMany(assembly => assembly.GetExportedTypes())
                .Where(type =>
                    type.IsInterface
                    && typeof(IGrain).IsAssignableFrom(type)
                    && type.Namespace!.StartsWith("StreamCoord.", StringComparison.Ordinal)
                ),
        ];
        Assert.Equal(["IPartition", "ITopic", "IZNode", "IZNodeTree"], grains.Select(grain => grain.Name).Order(StringComparer.Ordinal));

        Assert.Equal(
            [],
            grains
                .SelectMany(grain => grain.GetMethods())
                .Where(method => GrainRights.Find(method.DeclaringType!, method.Name) is null)
                .Select(method => $"{method.DeclaringType!.Name}.{method.Name} is not in GrainRights")
        );
    }
}
