using Microsoft.Extensions.DependencyInjection;

namespace StreamCoord.Gateway.Http.Queries;

/// <summary>Creates stateless resources per request, so that a host needs their services only if it serves their routes.</summary>
internal static class RequestResources
{
    public static T Create<T>(this HttpContext context) => ActivatorUtilities.CreateInstance<T>(context.RequestServices);
}
