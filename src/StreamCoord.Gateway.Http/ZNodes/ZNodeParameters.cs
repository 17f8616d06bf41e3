using System.Globalization;
using Microsoft.Extensions.Primitives;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Parses the query parameters and headers of znode requests. An error names the parameter and the accepted values.</summary>
internal static class ZNodeParameters
{
    private const long TtlMsMax = (1L << 40) - 1;

    /// <summary>A parameter of the query, or null.</summary>
    public static string? Query(HttpContext context, string name)
    {
        StringValues values = context.Request.Query[name];
        if (values.Count > 1)
        {
            RequestException.Throw(ZNodeErrors.BadArguments($"The parameter {name} is given {values.Count} times; specify it once."));
        }
        return values.Count == 0 ? null : values[0];
    }

    /// <summary>Returns the requested view: one of <paramref name="accepted"/>, or null for the znode itself.</summary>
    public static string? View(HttpContext context, params ReadOnlySpan<string> accepted)
    {
        string? view = Query(context, "view");
        if (view is not null && !accepted.Contains(view))
        {
            string others = accepted.Length == 0 ? "none" : string.Join(", ", accepted);
            RequestException.Throw(
                ZNodeErrors.BadArguments($"The parameter view is '{view}': {context.Request.Method} supports {others}.")
            );
        }
        return view;
    }

    /// <summary>Returns the version in If-Match. A missing header or <c>*</c> matches any version.</summary>
    public static int ExpectedVersion(HttpContext context)
    {
        if (context.Request.Headers.IfNoneMatch.Count > 0)
        {
            RequestException.Throw(
                ZNodeErrors.BadArguments("A znode does not take If-None-Match. To create one if it is absent, use POST.")
            );
        }
        string text = context.Request.Headers.IfMatch.ToString();
        if (context.Request.Headers.IfMatch.Count == 0 || text == "*")
        {
            return WriteOperation.AnyVersion;
        }
        ReadOnlySpan<char> number = text.Length > 2 && text[0] == '"' && text[^1] == '"' ? text.AsSpan(1, text.Length - 2) : text;
        if (
            !int.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int version)
            || version == WriteOperation.AnyVersion
        )
        {
            RequestException.Throw(
                ZNodeErrors.BadArguments(
                    $"The header If-Match is {(text.Length == 0 ? "empty" : text)}: expected one version, such as \"3\", or * for any."
                )
            );
        }
        return version;
    }

    /// <summary>The kind of znode to create, and its time to live.</summary>
    public static (CreateMode Mode, long TtlMs) Mode(HttpContext context)
    {
        string? ttl = Query(context, "ttl_ms");
        long? ttlMs = null;
        if (ttl is not null)
        {
            ttlMs = long.TryParse(ttl, NumberStyles.None, CultureInfo.InvariantCulture, out long value) ? value : 0;
        }
        return Mode(Query(context, "mode"), ttlMs);
    }

    /// <summary>Parses a create mode and validates its time to live.</summary>
    public static (CreateMode Mode, long TtlMs) Mode(string? word, long? ttlMs)
    {
        CreateMode mode = word switch
        {
            null or "persistent" => CreateMode.Persistent,
            "ephemeral" => CreateMode.Ephemeral,
            "persistent_sequential" => CreateMode.PersistentSequential,
            "ephemeral_sequential" => CreateMode.EphemeralSequential,
            "container" => CreateMode.Container,
            "ttl" => CreateMode.PersistentWithTtl,
            "ttl_sequential" => CreateMode.PersistentSequentialWithTtl,
            _ => throw new RequestException(
                ZNodeErrors.BadArguments(
                    $"The mode is '{word}': expected persistent, ephemeral, persistent_sequential, ephemeral_sequential, container, "
                        + $"ttl or ttl_sequential."
                )
            ),
        };
        bool hasTtl = mode is CreateMode.PersistentWithTtl or CreateMode.PersistentSequentialWithTtl;
        if (hasTtl != ttlMs.HasValue || ttlMs is < 1 or > TtlMsMax)
        {
            RequestException.Throw(
                ZNodeErrors.BadArguments(
                    $"ttl_ms is required for the modes ttl and ttl_sequential and not allowed for others. "
                        + $"It must be a number from 1 to {TtlMsMax}."
                )
            );
        }
        return (mode, ttlMs ?? 0);
    }

    /// <summary>The access control list in the query, or null.</summary>
    public static IReadOnlyList<AclEntry>? Acl(HttpContext context)
    {
        StringValues values = context.Request.Query["acl"];
        return values.Count == 0 ? null : [.. values.SelectMany(value => AclText.ParseList(value ?? ""))];
    }

    /// <summary>A zxid in the query, or null.</summary>
    public static Zxid? ZxidOf(HttpContext context, string name)
    {
        string? text = Query(context, name);
        if (text is null)
        {
            return null;
        }
        if (!Zxid.TryParse(text, out Zxid zxid) || zxid < Zxid.Zero)
        {
            RequestException.Throw(ZNodeErrors.BadArguments($"The parameter {name} is '{text}': expected a zxid, such as 0x100000002."));
        }
        return zxid;
    }

    /// <summary>Parses a boolean query parameter. The default is false.</summary>
    public static bool Flag(HttpContext context, string name)
    {
        string? text = Query(context, name);
        if (text is not (null or "true" or "false"))
        {
            RequestException.Throw(ZNodeErrors.BadArguments($"The parameter {name} is '{text}': expected true or false."));
        }
        return text == "true";
    }

    /// <summary>Parses a session id from a path or query string.</summary>
    public static SessionId Session(string text)
    {
        if (!SessionId.TryParse(text, out SessionId session) || session == SessionId.None)
        {
            RequestException.Throw(ZNodeErrors.BadArguments($"'{text}' is not a session id, such as 0x1000000a1b20000."));
        }
        return session;
    }
}
