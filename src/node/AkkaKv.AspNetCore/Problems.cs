using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>All problems of the HTTP API. Their types never change, because clients compare them.</summary>
internal static class Problems
{
    private const string TypePrefix = "urn:akkakv:problem:";

    /// <summary>The problem of an error of the API.</summary>
    public static ProblemDocument Of(KvError error) => new()
    {
        Type = TypePrefix + error.Slug,
        Title = Title(error.Code),
        Status = Status(error.Code),
        Detail = error.Detail,
        Outcome = EnumText.Of(error.Outcome),
        Retryable = error.Retryable,
        Cause = error.CauseName,
        Needed = error.Needed,
        Got = error.Got,
        Nodes = error.Nodes,
        Tags = error.Tags,
    };

    /// <summary>A parameter that the request does not support.</summary>
    public static ProblemDocument UnknownQuery(string name, string allowed, string? suggestion) =>
        InvalidQuery(name, name, allowed, suggestion) with
        {
            Detail = Sentence("A query parameter here", name, "one of " + allowed, suggestion),
        };

    public static ProblemDocument InvalidQuery(string parameter, string found, string allowed, string? suggestion) =>
        Refusal("invalid-query", "A query parameter is not valid", 400, Sentence(parameter, found, allowed, suggestion)) with
        {
            Parameter = parameter,
            Found = found,
            Allowed = allowed,
            Suggestion = suggestion,
        };

    /// <summary>A parameter of a request that has none.</summary>
    public static ProblemDocument NoQuery(string name) =>
        InvalidQuery(name, name, "absent", null) with
        {
            Detail = $"This request takes no query parameters; found \"{name}\". Leave it out.",
        };

    public static ProblemDocument UnexpectedBody() =>
        Refusal(
            "unexpected-body", "The request takes no body", 400,
            "This route takes no body, but the request has one. Nothing was changed. Send the request without a body.");

    public static ProblemDocument InvalidHeader(string header, string found, string allowed) =>
        Refusal("invalid-header", "A header is not valid", 400, Sentence(header, found, allowed, null)) with
        {
            Parameter = header,
            Found = found,
            Allowed = allowed,
        };

    public static ProblemDocument InvalidContext(string found) =>
        Of(RequestErrors.UnreadableContext($"The header {KvHeaders.Context}", found));

    public static ProblemDocument ValueTooLarge(long? found, int max) => Of(RequestErrors.ValueTooLarge(found, max));

    public static ProblemDocument Busy(string limit) => Of(NodeErrors.AtLimit(limit));

    public static ProblemDocument BodyTimeout(TimeSpan limit) => LateBody($"The body did not arrive within {limit.TotalSeconds:0.###} s.");

    public static ProblemDocument BodyTooSlow() =>
        LateBody("The node needed the memory for other requests, and this body arrived too slowly.");

    private static ProblemDocument LateBody(string why) =>
        Refusal("body-timeout", "The request body did not arrive in time", 408, $"{why} Nothing was changed. Send the request again.")
        with { Retryable = true };

    public static ProblemDocument SiblingNotFound(string wanted, IReadOnlyList<string> tags) =>
        Refusal(
            "sibling-not-found", "No such sibling", 404,
            $"The key has no sibling with the tag \"{wanted}\"; its tags: {(tags.Count == 0 ? "none" : string.Join(", ", tags))}.") with
        {
            Tags = tags,
        };

    public static ProblemDocument NotFound(bool deleted) => new()
    {
        Type = TypePrefix + "not-found",
        Title = "The key has no value",
        Status = 404,
        Detail = deleted
            ? $"The key was deleted, or its value has expired. {KvHeaders.Context} has the context for the next write."
            : "The key was never written.",
        Deleted = deleted,
    };

    public static ProblemDocument OrderMalformed(string found) =>
        Refusal(
            "invalid-body", "The body is not valid", 400,
            $"The body must be a JSON object as described in docs/reference/http.md; {found}. Correct it.");

    public static ProblemDocument BatchMalformed(string found) =>
        OrderMalformed(found) with
        {
            Detail = $"The body must be a JSON array of entries as described in docs/reference/http.md; {found}. "
                + "Nothing was changed. Correct it.",
        };

    public static ProblemDocument StrongMalformed(string found) =>
        OrderMalformed(found) with { Detail = $"The body must be a request as in docs/concepts/strong.md: {found}. Nothing was changed." };

    /// <summary>A strong bucket does not remember whether a key had a value.</summary>
    public static ProblemDocument Absent() => NotFound(deleted: false) with { Detail = "The key has no value.", Deleted = null };

    public static ProblemDocument PathNotFound() =>
        Refusal("path-not-found", "No such path", 404, "The key has no structured value, or that has nothing at this path.");

    public static ProblemDocument BatchTooLarge(int max) =>
        ValueTooLarge(null, max) with
        {
            Detail = $"The body of a batch must have at most {max} bytes (Limits:ValueBytesMax). Send fewer keys in each batch.",
        };

    public static ProblemDocument OrderIncomplete(string required) =>
        Refusal("invalid-body", "The body is not valid", 400, $"The body must have {required}. Add it.");

    public static ProblemDocument JoinRefused(string reason, string detail, bool retryable = false) =>
        Refusal("join-refused", "The node may not join", retryable ? 503 : 409, detail) with { Reason = reason, Retryable = retryable };

    public static ProblemDocument MalformedTarget() =>
        Refusal(
            "malformed-target", "The request target is malformed", 400,
            "Each \"%\" of the target must be followed by two hexadecimal digits, and the bucket must be UTF-8. "
            + "Write a percent sign of a key as %25.");

    public static ProblemDocument UnknownRoute(string method, string path) =>
        Refusal(
            "unknown-route", "The route does not exist", 404,
            $"This server has no route {method} {path}. GET / shows examples. Write a \"/\" within a key as %2F.");

    public static ProblemDocument MethodNotAllowed(string method, string allowed) =>
        Refusal(
            "method-not-allowed", "The method is not allowed here", 405,
            $"{method} is not allowed here; allowed: {allowed}.") with { Allowed = allowed };

    public static ProblemDocument UnsupportedPrecondition(string header) =>
        Refusal(
            "unsupported-precondition",
            "The precondition is not supported",
            400,
            $"{header} on a write would depend on the clocks of the nodes. Send If-Match with an ETag, or {KvHeaders.Context}.") with
        { Parameter = header };

    public static ProblemDocument UnsupportedEncoding(string header, int status) =>
        Refusal(
            "unsupported-encoding", "The body's encoding is not supported", status,
            $"Bodies are stored byte for byte and {header} would be lost. Send the body without it.") with { Parameter = header };

    public static ProblemDocument Internal() => new()
    {
        Type = TypePrefix + "internal-error",
        Title = "The server failed",
        Status = 500,
        Detail = "The request failed unexpectedly. The node's log has the reason. A write may or may not have taken effect.",
        Outcome = EnumText.Of(KvOutcome.Indeterminate),
    };

    /// <summary>The problem of a status that the web framework chose.</summary>
    public static ProblemDocument OfStatus(int status, string method, string path) => status switch
    {
        404 => UnknownRoute(method, path),
        405 => MethodNotAllowed(method, "see the Allow header"),
        408 => Refusal(
            "body-timeout", "The request did not arrive in time", 408, "The request was sent too slowly. Send it again.") with
        {
            Retryable = true,
        },
        413 => Refusal("value-too-large", Title(KvErrorCode.ValueTooLarge), 413, "The body is too large for this server."),
        431 => Refusal("headers-too-large", "The headers are too large", 431, "The request's headers are too large for this server."),
        _ => Refusal("malformed-request", "The request is malformed", status, "The request is not valid HTTP."),
    };

    public static ProblemDocument Refusal(string slug, string title, int status, string detail) => new()
    {
        Type = TypePrefix + slug,
        Title = title,
        Status = status,
        Detail = detail,
        Outcome = EnumText.Of(KvOutcome.NotAttempted),
    };

    public static string Sentence(string name, string found, string allowed, string? suggestion) =>
        $"{name} must be {allowed}; found {(found.Length == 0 ? "nothing" : $"\"{found}\"")}."
        + (suggestion is null ? "" : $" Did you mean {suggestion}?");

    private static int Status(KvErrorCode code) => code switch
    {
        KvErrorCode.InvalidBucket or KvErrorCode.InvalidKey or KvErrorCode.InvalidMetadata or KvErrorCode.InvalidQuorum
            or KvErrorCode.InvalidTimeout or KvErrorCode.InvalidContext or KvErrorCode.InvalidCount or KvErrorCode.InvalidUpdate => 400,
        KvErrorCode.TooManySiblings or KvErrorCode.TooManyWriters or KvErrorCode.ChangeRefused or KvErrorCode.NoPlan
            or KvErrorCode.UpdateFailed => 409,
        KvErrorCode.Unauthenticated => 401,
        KvErrorCode.Forbidden => 403,
        KvErrorCode.ValueTooLarge or KvErrorCode.ObjectTooLarge or KvErrorCode.CollectionTooLarge => 413,
        KvErrorCode.PreconditionFailed => 412,
        KvErrorCode.Busy => 429,
        KvErrorCode.InsufficientStorage => 507,
        KvErrorCode.NoCheckpoint => 404,
        KvErrorCode.NotEnoughReplicas or KvErrorCode.QuorumNotReached or KvErrorCode.StoreReadOnly or KvErrorCode.NotReady
            or KvErrorCode.IdsUnavailable => 503,
        _ => 500,
    };

    private static string Title(KvErrorCode code) => code switch
    {
        KvErrorCode.InvalidBucket => "The bucket's name is not valid",
        KvErrorCode.InvalidKey => "The key is not valid",
        KvErrorCode.ValueTooLarge => "The value is too large",
        KvErrorCode.InvalidMetadata => "The value's metadata is not valid",
        KvErrorCode.InvalidQuorum => "N, R or W is not valid",
        KvErrorCode.InvalidTimeout => "The timeout is not valid",
        KvErrorCode.InvalidContext => "The context is not valid",
        KvErrorCode.TooManySiblings => "The key has too many siblings",
        KvErrorCode.TooManyWriters => "The key's version vector is full",
        KvErrorCode.NotEnoughReplicas => "Not enough replicas are reachable",
        KvErrorCode.QuorumNotReached => "The quorum was not reached",
        KvErrorCode.StoreReadOnly => "The node takes no writes",
        KvErrorCode.InsufficientStorage => "The nodes are nearly full",
        KvErrorCode.Busy => "The node is busy",
        KvErrorCode.NotReady => "The node is not ready",
        KvErrorCode.IdsUnavailable => "The node cannot issue such ids now",
        KvErrorCode.InvalidCount => "The count is not valid",
        KvErrorCode.ChangeRefused => "The change was refused",
        KvErrorCode.ObjectTooLarge or KvErrorCode.CollectionTooLarge => "The key's values are too large to read",
        KvErrorCode.NoPlan => "There is nothing to commit",
        KvErrorCode.NoCheckpoint => "There is no such checkpoint",
        KvErrorCode.PreconditionFailed => "The key has other values than expected",
        KvErrorCode.InvalidUpdate => "The update or the structured value is not valid",
        KvErrorCode.UpdateFailed => "The update does not fit the key's value",
        KvErrorCode.Unauthenticated => "The request needs valid credentials",
        KvErrorCode.Forbidden => "The request is not permitted",
        _ => "The stored data is damaged",
    };
}
