using Orleans.Serialization.Invocation;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Hosting;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Guards StreamCoord's grains from apps that no ACL restricts. Such an app may do what a super user may, but cannot call what only silos
/// may, or claim a znode identity. Other grains, such as those of an app that embeds StreamCoord, are not affected. Thread-safe.
/// </summary>
internal sealed class AnonymousCallGuard(AppGrains grains, IServiceProvider silo) : IIncomingGrainCallFilter
{
    private static readonly OutsideAccess Unrestricted = new(
        new OutsideCaller(Principal.Anonymous, "unknown", HasPassword: false),
        AclSet.Empty,
        new AuthorizationOptions { SuperUsers = new HashSet<string> { $"{Principal.Anonymous}" } },
        ReadsTree: true
    );

    private static readonly OutsideAccess WithoutTree = Unrestricted with { ReadsTree = false };

    /// <summary>Guards a silo whose Orleans connections StreamCoord does not secure.</summary>
    public static void Register(IServiceCollection services) =>
        services.AddSingleton<AppGrains>().AddSingleton<IIncomingGrainCallFilter, AnonymousCallGuard>();

    /// <summary>
    /// Checks a call if its sender is an app. Silos without TLS share no secret, so this relies on the sender that the message names.
    /// </summary>
    public Task Invoke(IIncomingGrainCallContext context) => CallCopies.IsFromApp(context) ? CheckAsync(context) : context.Invoke();

    /// <summary>Checks a call that is known to come from an app.</summary>
    public Task CheckAsync(IIncomingGrainCallContext context)
    {
        (Type grain, string method) = (context.Request.GetInterfaceType(), context.MethodName);
        if (grain.Assembly != typeof(IZNodeGrain).Assembly && grain.Assembly != typeof(EmbeddedNode).Assembly)
        {
            return context.Invoke();
        }
        GrainRight right = grains.FindRight(grain, method, context.TargetId)
            ?? throw new UnauthorizedAccessException($"Only silos may call {grain.Name}.{method}.");
        bool readsTree = EmbeddedNode.ServicesOf(silo).GetRequiredService<ZNodeOptions>().TopicReadable;
        var call = new OutsideCall(readsTree ? Unrestricted : WithoutTree, context.TargetId.Key.ToString()!, context.Request.GetArgument);
        // The grains themselves refuse the changes that an internal topic does not allow, and give the reason.
        if (right.Check(call) is not (ErrorCode.None or ErrorCode.InvalidTopicException) and var error)
        {
            string message = $"Only silos may make this call of {grain.Name}.{method} on '{call.Key}'.";
            context.Response = Response.FromResult(right.Refuse?.Invoke(error, message) ?? throw new UnauthorizedAccessException(message));
            return Task.CompletedTask;
        }
        if (right.NamesCaller)
        {
            context.Request.SetArgument(0, ZNodeCaller.Anonymous);
        }
        return context.Invoke();
    }
}
