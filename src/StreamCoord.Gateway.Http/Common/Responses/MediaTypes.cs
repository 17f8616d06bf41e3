using Microsoft.Net.Http.Headers;

namespace StreamCoord.Gateway.Http;

/// <summary>The v2 content types and content negotiation. Pure.</summary>
internal static class MediaTypes
{
    /// <summary>A body without records.</summary>
    public const string Plain = "application/vnd.kafka.v2+json";

    /// <summary>Records whose keys and values are base64.</summary>
    public const string Binary = "application/vnd.kafka.binary.v2+json";

    /// <summary>Records whose keys and values are JSON.</summary>
    public const string Json = "application/vnd.kafka.json.v2+json";

    private const string AnyVersion = "application/vnd.kafka+json";
    private const string CommonJson = "application/json";
    private const string Bytes = "application/octet-stream";

    // In order of server preference.
    private static readonly string[] Answers = [Plain, AnyVersion, CommonJson];
    private static readonly string[] NamelessBodies = [AnyVersion, CommonJson, Bytes];

    // In the order of EmbeddedFormat.
    private static readonly string[] Formats =
    [
        Binary,
        Json,
        "application/vnd.kafka.avro.v2+json",
        "application/vnd.kafka.jsonschema.v2+json",
        "application/vnd.kafka.protobuf.v2+json",
    ];

    /// <summary>Negotiates the content type of a response without records.</summary>
    /// <exception cref="RequestException">The client accepts none of the offered types.</exception>
    public static string AnswerTo(HttpRequest request) =>
        Choose(request, Answers)
        ?? throw new RequestException(
            GatewayErrors.OfStatus(StatusCodes.Status406NotAcceptable, $"The Accept header must allow one of {string.Join(", ", Answers)}.")
        );

    /// <summary>Negotiates the content type of an error, using the default if the client accepts none.</summary>
    public static string ErrorTo(HttpRequest request) => Choose(request, Answers) ?? Plain;

    /// <summary>Negotiates the content type of a response with records.</summary>
    /// <exception cref="RequestException">The client accepts no type that matches the consumer's format.</exception>
    public static string RecordsTo(HttpRequest request, EmbeddedFormat format)
    {
        string own = Formats[(int)format];
        string[] offered = format == EmbeddedFormat.Binary ? [own, Plain, AnyVersion, CommonJson] : [own];
        string? chosen = Choose(request, offered);
        return chosen
            ?? throw new RequestException(
                new GatewayError(
                    StatusCodes.Status406NotAcceptable,
                    "NOT_ACCEPTABLE",
                    40601,
                    $"The requested embedded data format does not match the deserializer for this consumer instance: "
                        + $"its format is {format.ToString().ToLowerInvariant()}. Set the Accept header to {own}."
                )
            );
    }

    /// <summary>Rejects a content type other than v2 JSON. A missing content type is accepted.</summary>
    public static void RequirePlain(HttpRequest request)
    {
        if (request.ContentType is { Length: > 0 } text && TypeOf(text) is var type && type != Plain && !NamelessBodies.Contains(type))
        {
            RequestException.Throw(GatewayErrors.UnsupportedMediaType($"The content type is '{text}'; this path accepts {Plain}."));
        }
    }

    /// <summary>Returns the record format that the content type specifies; base64 by default.</summary>
    /// <exception cref="RequestException">The format is not supported.</exception>
    public static EmbeddedFormat RecordsOf(HttpRequest request)
    {
        string type = request.ContentType is { Length: > 0 } text ? TypeOf(text) : Plain;
        if (Array.IndexOf(Formats, type) is >= 0 and var format)
        {
            return (EmbeddedFormat)format;
        }
        if (type is Plain || NamelessBodies.Contains(type))
        {
            return EmbeddedFormat.Binary;
        }
        throw new RequestException(
            GatewayErrors.UnsupportedMediaType(
                $"The content type is '{request.ContentType}'; this path accepts {string.Join(", ", Formats)}."
            )
        );
    }

    public static string TypeOf(string contentType) =>
        MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? type)
            ? type.MediaType.ToString().ToLowerInvariant()
            : contentType;

    /// <summary>Returns the offered type that the client prefers, the first on a tie, or null if it accepts none.</summary>
    public static string? Choose(HttpRequest request, string[] offered)
    {
        if (
            request.Headers.Accept.Count == 0
            || !MediaTypeHeaderValue.TryParseList(request.Headers.Accept, out IList<MediaTypeHeaderValue>? accepted)
        )
        {
            return offered[0];
        }
        string? best = null;
        double bestQuality = 0;
        foreach (string type in offered)
        {
            double quality = QualityOf(type, accepted);
            if (quality > bestQuality)
            {
                (best, bestQuality) = (type, quality);
            }
        }
        return best;
    }

    // The most specific range that matches decides. 'application/json' is that type alone here, not every one that ends in +json.
    private static double QualityOf(string type, IList<MediaTypeHeaderValue> accepted)
    {
        var offered = new MediaTypeHeaderValue(type);
        MediaTypeHeaderValue? match = accepted.Where(range => Matches(range, offered)).OrderByDescending(Specificity).FirstOrDefault();
        return match is null ? 0 : match.Quality ?? 1;
    }

    private static bool Matches(MediaTypeHeaderValue range, MediaTypeHeaderValue offered) =>
        range.MatchesAllTypes
        || (range.MatchesAllSubTypes && range.Type.Equals(offered.Type, StringComparison.OrdinalIgnoreCase))
        || range.MediaType.Equals(offered.MediaType, StringComparison.OrdinalIgnoreCase);

    private static int Specificity(MediaTypeHeaderValue range) =>
        range.MatchesAllTypes ? 0
        : range.MatchesAllSubTypes ? 1
        : 2;
}
