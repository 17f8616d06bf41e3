using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Limits the size of request bodies before they are read. Streaming endpoints have no size limit or minimum data rate; they limit their
/// own buffering.
/// </summary>
internal static class RequestLimits
{
    /// <summary>Marks an endpoint whose body is streamed and may have any length.</summary>
    public sealed class StreamedBody
    {
        public static readonly StreamedBody Instance = new();
    }

    public static void Apply(HttpContext context, long bodyBytesMax)
    {
        bool isStreamed = context.GetEndpoint()?.Metadata.GetMetadata<StreamedBody>() is not null;
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
        {
            size.MaxRequestBodySize = isStreamed ? null : bodyBytesMax;
        }
        if (isStreamed && context.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
        {
            rate.MinDataRate = null;
        }
    }
}
