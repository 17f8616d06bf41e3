using System.Text.Json;
using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>The settings and routes of the Iceberg catalog.</summary>
public sealed record CatalogConfig(
    IReadOnlyDictionary<string, string> Defaults,
    IReadOnlyDictionary<string, string> Overrides,
    IReadOnlyList<string> Endpoints
);

/// <summary>The namespaces, each as the parts of its name.</summary>
public sealed record CatalogNamespaces(IReadOnlyList<IReadOnlyList<string>> Namespaces);

/// <summary>A namespace.</summary>
public sealed record CatalogNamespace(IReadOnlyList<string> Namespace, IReadOnlyDictionary<string, string> Properties);

/// <summary>The tables of a namespace.</summary>
public sealed record CatalogTables(IReadOnlyList<CatalogTableName> Identifiers);

/// <summary>A table's name.</summary>
public sealed record CatalogTableName(IReadOnlyList<string> Namespace, string Name);

/// <summary>A table's metadata, as Iceberg's specification defines it, and the settings that read its files.</summary>
public sealed record CatalogTable(
    [property: JsonPropertyName("metadata-location")] string MetadataLocation,
    JsonElement Metadata,
    IReadOnlyDictionary<string, string> Config
);

/// <summary>New settings that read a table's files.</summary>
public sealed record CatalogCredentials(
    [property: JsonPropertyName("storage-credentials")] IReadOnlyList<CatalogCredential> StorageCredentials
);

/// <summary>The settings that read the files below a prefix.</summary>
public sealed record CatalogCredential(string Prefix, IReadOnlyDictionary<string, string> Config);

/// <summary>The form with which a client asks for a token.</summary>
public sealed record CatalogLogin(string? GrantType, string? ClientId, string? ClientSecret);

/// <summary>A token that only the catalog accepts.</summary>
public sealed record CatalogToken(string AccessToken, string TokenType, string IssuedTokenType, int ExpiresIn);

/// <summary>Why no token was granted.</summary>
public sealed record OAuthError(string Error, string ErrorDescription);

/// <summary>An error of the catalog.</summary>
public sealed record CatalogError(CatalogErrorDetail Error);

/// <summary>What went wrong, with the name of Iceberg's exception and the HTTP status.</summary>
public sealed record CatalogErrorDetail(string Message, string Type, int Code);
