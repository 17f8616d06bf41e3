using System.Globalization;
using StreamCoord.Clocks;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http;

/// <summary>Parses path and query parameters. An error names the parameter and the accepted values.</summary>
internal static class RequestParameters
{
    /// <summary>Returns the validated topic name in the path.</summary>
    public static string Topic(HttpContext context) => RequireValid(Route(context, "topic"));

    public static string RequireValid(string name)
    {
        if (TopicName.Check(name) is { } problem)
        {
            RequestException.Throw(GatewayErrors.Of(ErrorCode.InvalidTopicException, problem));
        }
        return name;
    }

    /// <summary>Returns the topic in the path. Rejects internal topics, which clients cannot write, configure or delete.</summary>
    public static string WritableTopic(HttpContext context) => RequireWritable(Topic(context));

    /// <summary>Returns the name, or throws if the topic is internal.</summary>
    public static string RequireWritable(string name)
    {
        if (TopicName.IsInternal(name))
        {
            RequestException.Throw(
                GatewayErrors.Of(
                    ErrorCode.InvalidTopicException,
                    $"'{name}' is an internal topic: clients cannot write to it, configure it or delete it."
                )
            );
        }
        return name;
    }

    /// <summary>The partition in the path.</summary>
    public static int Partition(HttpContext context)
    {
        string text = Route(context, "partition");
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int partition))
        {
            RequestException.Throw(GatewayErrors.InvalidRequest($"The partition '{text}' is not a number from 0 to {int.MaxValue}."));
        }
        return partition;
    }

    /// <summary>The group in the path, which may have any name.</summary>
    public static string Group(HttpContext context) =>
        Route(context, "group") is var group && !string.IsNullOrWhiteSpace(group)
            ? group
            : throw new RequestException(GatewayErrors.InvalidRequest("The group's name is only white space. Use visible characters."));

    /// <summary>Returns a route value, percent-decoded exactly once.</summary>
    public static string Route(HttpContext context, string name)
    {
        string text = (string)context.Request.RouteValues[name]!;
        return text.Contains('%', StringComparison.Ordinal) ? RequestTarget.Segment(context, name) : text;
    }

    /// <summary>The broker id in the route, whether or not that broker is running.</summary>
    public static NodeId Broker(HttpContext context) =>
        int.TryParse(Route(context, "broker"), NumberStyles.None, CultureInfo.InvariantCulture, out int id)
            ? new NodeId(id)
            : throw new RequestException(GatewayErrors.InvalidRequest($"'{Route(context, "broker")}' is not a valid broker id."));

    /// <summary>A number in the query.</summary>
    public static int Number(HttpContext context, string name, int @default, int min, int max)
    {
        string? text = Query(context, name);
        if (text is null)
        {
            return @default;
        }
        NumberStyles style = min < 0 ? NumberStyles.AllowLeadingSign : NumberStyles.None;
        if (!int.TryParse(text, style, CultureInfo.InvariantCulture, out int number) || number < min || number > max)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest($"The parameter {name} is '{text}': expected a number from {min} to {max}.")
            );
        }
        return number;
    }

    /// <summary>An offset in the query, or null.</summary>
    public static long? OptionalNumber(HttpContext context, string name) =>
        Query(context, name) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number
        : throw new RequestException(GatewayErrors.InvalidRequest($"The parameter {name} is '{text}': expected a non-negative number."));

    /// <summary>Milliseconds since 1970 in the query, or null.</summary>
    public static long? OptionalTime(HttpContext context, string name) =>
        Query(context, name) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long timeMs) && !GivenTimes.IsAmbiguous(timeMs) ? timeMs
        : throw new RequestException(
            GatewayErrors.InvalidRequest($"The parameter {name} is '{text}': expected milliseconds since 1970, not seconds or a date.")
        );

    /// <summary>A time in the query, or one of <see cref="OffsetTimestamps"/> for earliest and latest, or null.</summary>
    public static long? OptionalPosition(HttpContext context, string name) =>
        Query(context, name) switch
        {
            "earliest" => OffsetTimestamps.Earliest,
            "latest" => OffsetTimestamps.Latest,
            _ => OptionalTime(context, name),
        };

    public static int? OptionalPartition(HttpContext context) =>
        Query(context, "partition") is null ? null : Number(context, "partition", 0, 0, int.MaxValue);

    /// <summary>One of several words in the query. The first is the default.</summary>
    public static string Choice(HttpContext context, string name, params string[] choices)
    {
        string text = Query(context, name) ?? choices[0];
        return choices.Contains(text)
            ? text
            : throw new RequestException(
                GatewayErrors.InvalidRequest($"The parameter {name} is '{text}': expected {string.Join(" or ", choices)}.")
            );
    }

    /// <summary>A parameter of the query, or null.</summary>
    public static string? Query(HttpContext context, string name)
    {
        Microsoft.Extensions.Primitives.StringValues values = context.Request.Query[name];
        if (values.Count > 1)
        {
            RequestException.Throw(GatewayErrors.InvalidRequest($"The parameter {name} is given {values.Count} times; specify it once."));
        }
        return values.Count == 0 ? null : values[0];
    }

    /// <summary>Throws if the path has another cluster's id.</summary>
    public static void RequireCluster(HttpContext context, ClusterIdentity cluster)
    {
        string id = Route(context, "cluster");
        if (id != cluster.ClusterId)
        {
            RequestException.Throw(GatewayErrors.NotFound($"Cluster {id} cannot be found. This cluster's id is {cluster.ClusterId}."));
        }
    }
}
