using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Events;

namespace StreamCoord.Gateway.Http;

/// <summary>Creates resources on demand, so that a host needs their services only if it serves their routes.</summary>
internal static class RequestResources
{
    public static T Create<T>(this HttpContext context) => ActivatorUtilities.CreateInstance<T>(context.RequestServices);

    /// <summary>Registers a factory, which the host does not validate at startup.</summary>
    public static void AddOnDemand<T>(this IServiceCollection services)
        where T : class => services.AddSingleton(provider => ActivatorUtilities.CreateInstance<T>(provider));

    /// <summary>Gets a resource that needs the event log.</summary>
    public static T WithEvents<T>(this HttpContext context)
        where T : class =>
        context.RequestServices.GetService<IEventLog>() is null
            ? throw new RequestException(GatewayErrors.NotFound("This silo records no events. Call AddEvents when you build it."))
            : context.RequestServices.GetRequiredService<T>();
}
