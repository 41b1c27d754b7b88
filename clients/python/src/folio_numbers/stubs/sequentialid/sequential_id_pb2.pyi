from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AddTenantRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "restart_deleted", "tenant"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    RESTART_DELETED_FIELD_NUMBER: _ClassVar[int]
    TENANT_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    restart_deleted: bool
    tenant: str
    def __init__(self, tenant: _Optional[str] = ..., restart_deleted: bool = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class AddTenantResponse(_message.Message):
    __slots__ = ["created", "existing", "restarted", "tenant", "warning"]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    EXISTING_FIELD_NUMBER: _ClassVar[int]
    RESTARTED_FIELD_NUMBER: _ClassVar[int]
    TENANT_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    created: _containers.RepeatedScalarFieldContainer[str]
    existing: _containers.RepeatedScalarFieldContainer[str]
    restarted: _containers.RepeatedScalarFieldContainer[str]
    tenant: str
    warning: str
    def __init__(self, tenant: _Optional[str] = ..., created: _Optional[_Iterable[str]] = ..., existing: _Optional[_Iterable[str]] = ..., restarted: _Optional[_Iterable[str]] = ..., warning: _Optional[str] = ...) -> None: ...

class AuditRequest(_message.Message):
    __slots__ = ["after", "client_id", "correlation_id", "document_ref", "from_time", "generated_by", "kind", "limit", "newest_first", "prefix", "site", "to_time"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    FROM_TIME_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    NEWEST_FIRST_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    TO_TIME_FIELD_NUMBER: _ClassVar[int]
    after: str
    client_id: str
    correlation_id: str
    document_ref: str
    from_time: str
    generated_by: str
    kind: str
    limit: int
    newest_first: bool
    prefix: str
    site: str
    to_time: str
    def __init__(self, prefix: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ..., newest_first: bool = ..., kind: _Optional[str] = ..., site: _Optional[str] = ..., document_ref: _Optional[str] = ..., client_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., correlation_id: _Optional[str] = ..., from_time: _Optional[str] = ..., to_time: _Optional[str] = ...) -> None: ...

class AuditResponse(_message.Message):
    __slots__ = ["next", "records"]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    next: str
    records: _containers.RepeatedCompositeFieldContainer[Event]
    def __init__(self, records: _Optional[_Iterable[_Union[Event, _Mapping]]] = ..., next: _Optional[str] = ...) -> None: ...

class ChangeTenantRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "reason", "tenant"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    TENANT_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    reason: str
    tenant: str
    def __init__(self, tenant: _Optional[str] = ..., reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class ChangeTenantResponse(_message.Message):
    __slots__ = ["changed", "suspended", "tenant", "warning"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    SUSPENDED_FIELD_NUMBER: _ClassVar[int]
    TENANT_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    suspended: bool
    tenant: str
    warning: str
    def __init__(self, tenant: _Optional[str] = ..., suspended: bool = ..., changed: bool = ..., warning: _Optional[str] = ...) -> None: ...

class Checkpoint(_message.Message):
    __slots__ = ["cluster_id", "link", "prefix", "public_key", "record", "signature", "time"]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    LINK_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PUBLIC_KEY_FIELD_NUMBER: _ClassVar[int]
    RECORD_FIELD_NUMBER: _ClassVar[int]
    SIGNATURE_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    link: str
    prefix: str
    public_key: str
    record: int
    signature: str
    time: str
    def __init__(self, cluster_id: _Optional[str] = ..., prefix: _Optional[str] = ..., record: _Optional[int] = ..., link: _Optional[str] = ..., time: _Optional[str] = ..., public_key: _Optional[str] = ..., signature: _Optional[str] = ...) -> None: ...

class ClosePeriodRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "mode", "period", "prefix", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    mode: str
    period: str
    prefix: str
    reason: str
    def __init__(self, prefix: _Optional[str] = ..., period: _Optional[str] = ..., mode: _Optional[str] = ..., reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class ClosePeriodResponse(_message.Message):
    __slots__ = ["first_day", "last_day", "message", "mode", "period"]
    FIRST_DAY_FIELD_NUMBER: _ClassVar[int]
    LAST_DAY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    first_day: str
    last_day: str
    message: str
    mode: str
    period: str
    def __init__(self, message: _Optional[str] = ..., period: _Optional[str] = ..., mode: _Optional[str] = ..., first_day: _Optional[str] = ..., last_day: _Optional[str] = ...) -> None: ...

class Closing(_message.Message):
    __slots__ = ["first_day", "last_day", "mode"]
    FIRST_DAY_FIELD_NUMBER: _ClassVar[int]
    LAST_DAY_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    first_day: str
    last_day: str
    mode: str
    def __init__(self, first_day: _Optional[str] = ..., last_day: _Optional[str] = ..., mode: _Optional[str] = ...) -> None: ...

class ConfigInfo(_message.Message):
    __slots__ = ["any_date", "chronological", "days_ahead", "days_back", "description", "document_required", "fiscal_year_start", "fiscal_year_start_day", "format", "gap_policy", "initial_value", "is_active", "max_value", "padding", "per_tenant", "prefix", "profile", "ranges", "reset_rule", "scope", "separator", "series_code", "step", "suppressed_seconds", "tenant_required", "time_zone", "valid_from", "valid_until", "version", "warning"]
    ANY_DATE_FIELD_NUMBER: _ClassVar[int]
    CHRONOLOGICAL_FIELD_NUMBER: _ClassVar[int]
    DAYS_AHEAD_FIELD_NUMBER: _ClassVar[int]
    DAYS_BACK_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REQUIRED_FIELD_NUMBER: _ClassVar[int]
    FISCAL_YEAR_START_DAY_FIELD_NUMBER: _ClassVar[int]
    FISCAL_YEAR_START_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    GAP_POLICY_FIELD_NUMBER: _ClassVar[int]
    INITIAL_VALUE_FIELD_NUMBER: _ClassVar[int]
    IS_ACTIVE_FIELD_NUMBER: _ClassVar[int]
    MAX_VALUE_FIELD_NUMBER: _ClassVar[int]
    PADDING_FIELD_NUMBER: _ClassVar[int]
    PER_TENANT_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PROFILE_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    RESET_RULE_FIELD_NUMBER: _ClassVar[int]
    SCOPE_FIELD_NUMBER: _ClassVar[int]
    SEPARATOR_FIELD_NUMBER: _ClassVar[int]
    SERIES_CODE_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    SUPPRESSED_SECONDS_FIELD_NUMBER: _ClassVar[int]
    TENANT_REQUIRED_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    VALID_FROM_FIELD_NUMBER: _ClassVar[int]
    VALID_UNTIL_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    any_date: bool
    chronological: bool
    days_ahead: int
    days_back: int
    description: str
    document_required: bool
    fiscal_year_start: int
    fiscal_year_start_day: int
    format: str
    gap_policy: str
    initial_value: int
    is_active: bool
    max_value: int
    padding: int
    per_tenant: bool
    prefix: str
    profile: str
    ranges: GrantedRanges
    reset_rule: str
    scope: str
    separator: str
    series_code: str
    step: int
    suppressed_seconds: int
    tenant_required: bool
    time_zone: str
    valid_from: str
    valid_until: str
    version: int
    warning: str
    def __init__(self, prefix: _Optional[str] = ..., format: _Optional[str] = ..., padding: _Optional[int] = ..., separator: _Optional[str] = ..., initial_value: _Optional[int] = ..., max_value: _Optional[int] = ..., is_active: bool = ..., description: _Optional[str] = ..., reset_rule: _Optional[str] = ..., time_zone: _Optional[str] = ..., version: _Optional[int] = ..., step: _Optional[int] = ..., scope: _Optional[str] = ..., fiscal_year_start: _Optional[int] = ..., any_date: bool = ..., fiscal_year_start_day: _Optional[int] = ..., days_ahead: _Optional[int] = ..., days_back: _Optional[int] = ..., chronological: bool = ..., valid_from: _Optional[str] = ..., valid_until: _Optional[str] = ..., profile: _Optional[str] = ..., suppressed_seconds: _Optional[int] = ..., series_code: _Optional[str] = ..., gap_policy: _Optional[str] = ..., document_required: bool = ..., per_tenant: bool = ..., tenant_required: bool = ..., ranges: _Optional[_Union[GrantedRanges, _Mapping]] = ..., warning: _Optional[str] = ...) -> None: ...

class ConfirmBatchRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "numbers"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    numbers: _containers.RepeatedCompositeFieldContainer[IssuedNumber]
    def __init__(self, numbers: _Optional[_Iterable[_Union[IssuedNumber, _Mapping]]] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class ConfirmBatchResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[SettledResponse]
    def __init__(self, results: _Optional[_Iterable[_Union[SettledResponse, _Mapping]]] = ...) -> None: ...

class ConfirmRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "counter", "document_ref", "document_type", "full_number", "generated_by", "message_id", "partition", "period", "prefix", "reservation_id", "site"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    RESERVATION_ID_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    counter: int
    document_ref: str
    document_type: str
    full_number: str
    generated_by: str
    message_id: str
    partition: str
    period: str
    prefix: str
    reservation_id: str
    site: str
    def __init__(self, reservation_id: _Optional[str] = ..., prefix: _Optional[str] = ..., counter: _Optional[int] = ..., full_number: _Optional[str] = ..., period: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., message_id: _Optional[str] = ..., document_ref: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class CorrectDateRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "document_date", "document_ref", "dry_run", "full_number", "generated_by", "prefix", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    document_date: str
    document_ref: str
    dry_run: bool
    full_number: str
    generated_by: str
    prefix: str
    reason: str
    def __init__(self, prefix: _Optional[str] = ..., full_number: _Optional[str] = ..., document_ref: _Optional[str] = ..., document_date: _Optional[str] = ..., reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., dry_run: bool = ...) -> None: ...

class CorrectDateResponse(_message.Message):
    __slots__ = ["changed", "document_date", "full_number", "old_document_date", "warnings"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    OLD_DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    document_date: str
    full_number: str
    old_document_date: str
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, full_number: _Optional[str] = ..., old_document_date: _Optional[str] = ..., document_date: _Optional[str] = ..., changed: bool = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class CounterRange(_message.Message):
    __slots__ = ["first_counter", "last_counter"]
    FIRST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    LAST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    first_counter: int
    last_counter: int
    def __init__(self, first_counter: _Optional[int] = ..., last_counter: _Optional[int] = ...) -> None: ...

class DeleteSequenceRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "expected_version", "force", "generated_by", "prefix", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_VERSION_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    expected_version: int
    force: bool
    generated_by: str
    prefix: str
    reason: str
    def __init__(self, prefix: _Optional[str] = ..., reason: _Optional[str] = ..., force: bool = ..., expected_version: _Optional[int] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class DeleteSequenceResponse(_message.Message):
    __slots__ = ["issued", "message", "version"]
    ISSUED_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    issued: int
    message: str
    version: int
    def __init__(self, message: _Optional[str] = ..., version: _Optional[int] = ..., issued: _Optional[int] = ...) -> None: ...

class DrawnMeanwhile(_message.Message):
    __slots__ = ["document_ref", "drawn_number", "listed_number"]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    DRAWN_NUMBER_FIELD_NUMBER: _ClassVar[int]
    LISTED_NUMBER_FIELD_NUMBER: _ClassVar[int]
    document_ref: str
    drawn_number: str
    listed_number: str
    def __init__(self, document_ref: _Optional[str] = ..., listed_number: _Optional[str] = ..., drawn_number: _Optional[str] = ...) -> None: ...

class EndSkippingRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    reason: str
    def __init__(self, reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class EndSkippingResponse(_message.Message):
    __slots__ = ["counters", "message", "more", "was_skipping"]
    COUNTERS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    WAS_SKIPPING_FIELD_NUMBER: _ClassVar[int]
    counters: _containers.RepeatedCompositeFieldContainer[UnskippedCounter]
    message: str
    more: bool
    was_skipping: bool
    def __init__(self, message: _Optional[str] = ..., was_skipping: bool = ..., counters: _Optional[_Iterable[_Union[UnskippedCounter, _Mapping]]] = ..., more: bool = ...) -> None: ...

class Event(_message.Message):
    __slots__ = ["client_id", "correlation_id", "count", "cursor", "details", "document_date", "document_ref", "document_type", "epoch", "first_full_number", "generated_by", "kind", "last_full_number", "message_id", "numbers", "partition", "period", "prefix", "principal", "ranges", "request_id", "scope_key", "site", "time"]
    class DetailsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    FIRST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    count: int
    cursor: str
    details: _containers.ScalarMap[str, str]
    document_date: str
    document_ref: str
    document_type: str
    epoch: int
    first_full_number: str
    generated_by: str
    kind: str
    last_full_number: str
    message_id: str
    numbers: _containers.RepeatedCompositeFieldContainer[Number]
    partition: str
    period: str
    prefix: str
    principal: str
    ranges: _containers.RepeatedCompositeFieldContainer[CounterRange]
    request_id: str
    scope_key: str
    site: str
    time: str
    def __init__(self, message_id: _Optional[str] = ..., kind: _Optional[str] = ..., prefix: _Optional[str] = ..., time: _Optional[str] = ..., principal: _Optional[str] = ..., client_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., correlation_id: _Optional[str] = ..., request_id: _Optional[str] = ..., period: _Optional[str] = ..., epoch: _Optional[int] = ..., scope_key: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., count: _Optional[int] = ..., ranges: _Optional[_Iterable[_Union[CounterRange, _Mapping]]] = ..., first_full_number: _Optional[str] = ..., last_full_number: _Optional[str] = ..., document_ref: _Optional[str] = ..., document_date: _Optional[str] = ..., details: _Optional[_Mapping[str, str]] = ..., numbers: _Optional[_Iterable[_Union[Number, _Mapping]]] = ..., cursor: _Optional[str] = ...) -> None: ...

class ExplainGapRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "epoch", "first_counter", "generated_by", "last_counter", "period", "prefix", "reason", "scope_key"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    FIRST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    LAST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    epoch: int
    first_counter: int
    generated_by: str
    last_counter: int
    period: str
    prefix: str
    reason: str
    scope_key: str
    def __init__(self, prefix: _Optional[str] = ..., reason: _Optional[str] = ..., first_counter: _Optional[int] = ..., last_counter: _Optional[int] = ..., period: _Optional[str] = ..., scope_key: _Optional[str] = ..., epoch: _Optional[int] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class ExplainRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "document_ref", "full_number", "generated_by", "last_full_number", "message_id", "prefix", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    document_ref: str
    full_number: str
    generated_by: str
    last_full_number: str
    message_id: str
    prefix: str
    reason: str
    def __init__(self, prefix: _Optional[str] = ..., reason: _Optional[str] = ..., document_ref: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., full_number: _Optional[str] = ..., message_id: _Optional[str] = ..., last_full_number: _Optional[str] = ...) -> None: ...

class ExplainResponse(_message.Message):
    __slots__ = ["message_id"]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    message_id: str
    def __init__(self, message_id: _Optional[str] = ...) -> None: ...

class ExportRecordsRequest(_message.Message):
    __slots__ = ["after", "from_time", "period", "prefix", "to_time"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    FROM_TIME_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    TO_TIME_FIELD_NUMBER: _ClassVar[int]
    after: str
    from_time: str
    period: str
    prefix: str
    to_time: str
    def __init__(self, prefix: _Optional[str] = ..., from_time: _Optional[str] = ..., to_time: _Optional[str] = ..., period: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class ExportRecordsResponse(_message.Message):
    __slots__ = ["next", "records"]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    next: str
    records: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, records: _Optional[_Iterable[str]] = ..., next: _Optional[str] = ...) -> None: ...

class FindDocumentRequest(_message.Message):
    __slots__ = ["document_ref", "prefix"]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    document_ref: str
    prefix: str
    def __init__(self, prefix: _Optional[str] = ..., document_ref: _Optional[str] = ...) -> None: ...

class FindDocumentResponse(_message.Message):
    __slots__ = ["found", "numbers"]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    found: bool
    numbers: GetNextBatchResponse
    def __init__(self, found: bool = ..., numbers: _Optional[_Union[GetNextBatchResponse, _Mapping]] = ...) -> None: ...

class Gap(_message.Message):
    __slots__ = ["client_id", "count", "declare_by", "document_ref", "epoch", "first_counter", "first_counter_text", "first_full_number", "generated_by", "last_counter", "last_counter_text", "last_full_number", "message_id", "period", "prefix", "principal", "reason", "scope_key", "since", "state"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DECLARE_BY_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    FIRST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    FIRST_COUNTER_TEXT_FIELD_NUMBER: _ClassVar[int]
    FIRST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    LAST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    LAST_COUNTER_TEXT_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    count: int
    declare_by: str
    document_ref: str
    epoch: int
    first_counter: int
    first_counter_text: str
    first_full_number: str
    generated_by: str
    last_counter: int
    last_counter_text: str
    last_full_number: str
    message_id: str
    period: str
    prefix: str
    principal: str
    reason: str
    scope_key: str
    since: str
    state: str
    def __init__(self, state: _Optional[str] = ..., period: _Optional[str] = ..., scope_key: _Optional[str] = ..., first_counter: _Optional[int] = ..., last_counter: _Optional[int] = ..., count: _Optional[int] = ..., first_full_number: _Optional[str] = ..., last_full_number: _Optional[str] = ..., since: _Optional[str] = ..., reason: _Optional[str] = ..., message_id: _Optional[str] = ..., principal: _Optional[str] = ..., client_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., document_ref: _Optional[str] = ..., declare_by: _Optional[str] = ..., epoch: _Optional[int] = ..., prefix: _Optional[str] = ..., first_counter_text: _Optional[str] = ..., last_counter_text: _Optional[str] = ...) -> None: ...

class GetConfigRequest(_message.Message):
    __slots__ = ["prefix"]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    def __init__(self, prefix: _Optional[str] = ...) -> None: ...

class GetConfigResponse(_message.Message):
    __slots__ = ["config", "found"]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    config: ConfigInfo
    found: bool
    def __init__(self, config: _Optional[_Union[ConfigInfo, _Mapping]] = ..., found: bool = ...) -> None: ...

class GetNextBatchRequest(_message.Message):
    __slots__ = ["client_id", "contiguous", "correlation_id", "count", "document_date", "document_ref", "document_type", "generated_by", "idempotency_key", "partition", "prefix", "site"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CONTIGUOUS_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    IDEMPOTENCY_KEY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    contiguous: bool
    correlation_id: str
    count: int
    document_date: str
    document_ref: str
    document_type: str
    generated_by: str
    idempotency_key: str
    partition: str
    prefix: str
    site: str
    def __init__(self, prefix: _Optional[str] = ..., count: _Optional[int] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., idempotency_key: _Optional[str] = ..., generated_by: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., document_date: _Optional[str] = ..., document_ref: _Optional[str] = ..., contiguous: bool = ...) -> None: ...

class GetNextBatchResponse(_message.Message):
    __slots__ = ["at_leader", "batch_id", "count", "created", "document_date", "end_counter", "full_numbers", "generated_at", "imported", "period", "prefix", "ranges", "remaining", "replayed", "start_counter", "state"]
    AT_LEADER_FIELD_NUMBER: _ClassVar[int]
    BATCH_ID_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    END_COUNTER_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBERS_FIELD_NUMBER: _ClassVar[int]
    GENERATED_AT_FIELD_NUMBER: _ClassVar[int]
    IMPORTED_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    REMAINING_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    START_COUNTER_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    at_leader: bool
    batch_id: str
    count: int
    created: bool
    document_date: str
    end_counter: int
    full_numbers: _containers.RepeatedScalarFieldContainer[str]
    generated_at: str
    imported: bool
    period: str
    prefix: str
    ranges: _containers.RepeatedCompositeFieldContainer[NumberRange]
    remaining: int
    replayed: bool
    start_counter: int
    state: str
    def __init__(self, full_numbers: _Optional[_Iterable[str]] = ..., prefix: _Optional[str] = ..., start_counter: _Optional[int] = ..., end_counter: _Optional[int] = ..., count: _Optional[int] = ..., generated_at: _Optional[str] = ..., batch_id: _Optional[str] = ..., ranges: _Optional[_Iterable[_Union[NumberRange, _Mapping]]] = ..., period: _Optional[str] = ..., replayed: bool = ..., at_leader: bool = ..., created: bool = ..., remaining: _Optional[int] = ..., document_date: _Optional[str] = ..., state: _Optional[str] = ..., imported: bool = ...) -> None: ...

class GetNextRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "document_date", "document_ref", "document_type", "generated_by", "idempotency_key", "partition", "prefix", "site"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    IDEMPOTENCY_KEY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    document_date: str
    document_ref: str
    document_type: str
    generated_by: str
    idempotency_key: str
    partition: str
    prefix: str
    site: str
    def __init__(self, prefix: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., idempotency_key: _Optional[str] = ..., generated_by: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., document_date: _Optional[str] = ..., document_ref: _Optional[str] = ...) -> None: ...

class GetNextResponse(_message.Message):
    __slots__ = ["at_leader", "counter", "created", "dated", "document_date", "full_number", "generated_at", "message_id", "period", "prefix", "remaining", "replayed"]
    AT_LEADER_FIELD_NUMBER: _ClassVar[int]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    DATED_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_AT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REMAINING_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    at_leader: bool
    counter: int
    created: bool
    dated: str
    document_date: str
    full_number: str
    generated_at: str
    message_id: str
    period: str
    prefix: str
    remaining: int
    replayed: bool
    def __init__(self, full_number: _Optional[str] = ..., prefix: _Optional[str] = ..., counter: _Optional[int] = ..., generated_at: _Optional[str] = ..., message_id: _Optional[str] = ..., period: _Optional[str] = ..., replayed: bool = ..., at_leader: bool = ..., created: bool = ..., remaining: _Optional[int] = ..., document_date: _Optional[str] = ..., dated: _Optional[str] = ...) -> None: ...

class GetStatusRequest(_message.Message):
    __slots__ = ["consistency", "document_type", "partition", "prefix", "site"]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    consistency: str
    document_type: str
    partition: str
    prefix: str
    site: str
    def __init__(self, prefix: _Optional[str] = ..., consistency: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ...) -> None: ...

class GetStatusResponse(_message.Message):
    __slots__ = ["applied_index", "cluster_healthy", "config", "current_counter", "is_active", "lag", "last_generated", "leader_id", "next_counter", "next_full_number", "paused", "period", "prefix", "refusal", "refusal_code", "released", "remaining", "reserved", "served_by", "total_generated", "unfinished_imports"]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_HEALTHY_FIELD_NUMBER: _ClassVar[int]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    CURRENT_COUNTER_FIELD_NUMBER: _ClassVar[int]
    IS_ACTIVE_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    LAST_GENERATED_FIELD_NUMBER: _ClassVar[int]
    LEADER_ID_FIELD_NUMBER: _ClassVar[int]
    NEXT_COUNTER_FIELD_NUMBER: _ClassVar[int]
    NEXT_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_CODE_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    RELEASED_FIELD_NUMBER: _ClassVar[int]
    REMAINING_FIELD_NUMBER: _ClassVar[int]
    RESERVED_FIELD_NUMBER: _ClassVar[int]
    SERVED_BY_FIELD_NUMBER: _ClassVar[int]
    TOTAL_GENERATED_FIELD_NUMBER: _ClassVar[int]
    UNFINISHED_IMPORTS_FIELD_NUMBER: _ClassVar[int]
    applied_index: int
    cluster_healthy: bool
    config: ConfigInfo
    current_counter: int
    is_active: bool
    lag: int
    last_generated: str
    leader_id: int
    next_counter: int
    next_full_number: str
    paused: bool
    period: str
    prefix: str
    refusal: str
    refusal_code: str
    released: int
    remaining: int
    reserved: int
    served_by: int
    total_generated: int
    unfinished_imports: _containers.RepeatedCompositeFieldContainer[UnfinishedImport]
    def __init__(self, prefix: _Optional[str] = ..., current_counter: _Optional[int] = ..., is_active: bool = ..., last_generated: _Optional[str] = ..., total_generated: _Optional[int] = ..., config: _Optional[_Union[ConfigInfo, _Mapping]] = ..., next_counter: _Optional[int] = ..., next_full_number: _Optional[str] = ..., period: _Optional[str] = ..., cluster_healthy: bool = ..., served_by: _Optional[int] = ..., leader_id: _Optional[int] = ..., applied_index: _Optional[int] = ..., lag: _Optional[int] = ..., released: _Optional[int] = ..., reserved: _Optional[int] = ..., unfinished_imports: _Optional[_Iterable[_Union[UnfinishedImport, _Mapping]]] = ..., remaining: _Optional[int] = ..., refusal: _Optional[str] = ..., refusal_code: _Optional[str] = ..., paused: bool = ...) -> None: ...

class GiveUpImportRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "last_full_number", "prefix", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    last_full_number: str
    prefix: str
    reason: str
    def __init__(self, prefix: _Optional[str] = ..., last_full_number: _Optional[str] = ..., reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class GiveUpImportResponse(_message.Message):
    __slots__ = ["message", "message_id", "warning"]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    message: str
    message_id: str
    warning: str
    def __init__(self, message: _Optional[str] = ..., message_id: _Optional[str] = ..., warning: _Optional[str] = ...) -> None: ...

class GrantedRange(_message.Message):
    __slots__ = ["maximum", "start", "valid_from", "valid_until"]
    MAXIMUM_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    VALID_FROM_FIELD_NUMBER: _ClassVar[int]
    VALID_UNTIL_FIELD_NUMBER: _ClassVar[int]
    maximum: int
    start: int
    valid_from: str
    valid_until: str
    def __init__(self, start: _Optional[int] = ..., maximum: _Optional[int] = ..., valid_from: _Optional[str] = ..., valid_until: _Optional[str] = ...) -> None: ...

class GrantedRanges(_message.Message):
    __slots__ = ["items"]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[GrantedRange]
    def __init__(self, items: _Optional[_Iterable[_Union[GrantedRange, _Mapping]]] = ...) -> None: ...

class HealthRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class HealthResponse(_message.Message):
    __slots__ = ["details", "message", "status"]
    class Status(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    class DetailsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NOT_SERVING: HealthResponse.Status
    SERVICE_UNKNOWN: HealthResponse.Status
    SERVING: HealthResponse.Status
    STATUS_FIELD_NUMBER: _ClassVar[int]
    details: _containers.ScalarMap[str, str]
    message: str
    status: HealthResponse.Status
    def __init__(self, status: _Optional[_Union[HealthResponse.Status, str]] = ..., message: _Optional[str] = ..., details: _Optional[_Mapping[str, str]] = ...) -> None: ...

class ImportNumbersRequest(_message.Message):
    __slots__ = ["behind", "client_id", "correlation_id", "dry_run", "generated_by", "last_numbers", "numbers", "prefix", "reason"]
    BEHIND_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    LAST_NUMBERS_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    behind: _containers.RepeatedScalarFieldContainer[str]
    client_id: str
    correlation_id: str
    dry_run: bool
    generated_by: str
    last_numbers: _containers.RepeatedScalarFieldContainer[str]
    numbers: _containers.RepeatedCompositeFieldContainer[OldNumber]
    prefix: str
    reason: str
    def __init__(self, prefix: _Optional[str] = ..., numbers: _Optional[_Iterable[_Union[OldNumber, _Mapping]]] = ..., reason: _Optional[str] = ..., dry_run: bool = ..., behind: _Optional[_Iterable[str]] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., last_numbers: _Optional[_Iterable[str]] = ...) -> None: ...

class ImportNumbersResponse(_message.Message):
    __slots__ = ["drawn_meanwhile", "prefix", "repeated", "series", "taken_over"]
    DRAWN_MEANWHILE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REPEATED_FIELD_NUMBER: _ClassVar[int]
    SERIES_FIELD_NUMBER: _ClassVar[int]
    TAKEN_OVER_FIELD_NUMBER: _ClassVar[int]
    drawn_meanwhile: _containers.RepeatedCompositeFieldContainer[DrawnMeanwhile]
    prefix: str
    repeated: int
    series: _containers.RepeatedCompositeFieldContainer[ImportedSeries]
    taken_over: int
    def __init__(self, prefix: _Optional[str] = ..., taken_over: _Optional[int] = ..., repeated: _Optional[int] = ..., series: _Optional[_Iterable[_Union[ImportedSeries, _Mapping]]] = ..., drawn_meanwhile: _Optional[_Iterable[_Union[DrawnMeanwhile, _Mapping]]] = ...) -> None: ...

class ImportedSeries(_message.Message):
    __slots__ = ["count", "first_full_number", "last_full_number", "missing", "period", "scope_key"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    FIRST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MISSING_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    count: int
    first_full_number: str
    last_full_number: str
    missing: int
    period: str
    scope_key: str
    def __init__(self, period: _Optional[str] = ..., scope_key: _Optional[str] = ..., first_full_number: _Optional[str] = ..., last_full_number: _Optional[str] = ..., count: _Optional[int] = ..., missing: _Optional[int] = ...) -> None: ...

class IssuedNumber(_message.Message):
    __slots__ = ["full_number", "message_id", "prefix"]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    full_number: str
    message_id: str
    prefix: str
    def __init__(self, prefix: _Optional[str] = ..., full_number: _Optional[str] = ..., message_id: _Optional[str] = ...) -> None: ...

class ListCheckpointsRequest(_message.Message):
    __slots__ = ["after", "limit", "prefix"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    after: str
    limit: int
    prefix: str
    def __init__(self, prefix: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ...) -> None: ...

class ListCheckpointsResponse(_message.Message):
    __slots__ = ["checkpoints", "earlier", "journal", "next"]
    CHECKPOINTS_FIELD_NUMBER: _ClassVar[int]
    EARLIER_FIELD_NUMBER: _ClassVar[int]
    JOURNAL_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    checkpoints: _containers.RepeatedCompositeFieldContainer[Checkpoint]
    earlier: _containers.RepeatedCompositeFieldContainer[Checkpoint]
    journal: Checkpoint
    next: str
    def __init__(self, checkpoints: _Optional[_Iterable[_Union[Checkpoint, _Mapping]]] = ..., journal: _Optional[_Union[Checkpoint, _Mapping]] = ..., next: _Optional[str] = ..., earlier: _Optional[_Iterable[_Union[Checkpoint, _Mapping]]] = ...) -> None: ...

class ListClosingsRequest(_message.Message):
    __slots__ = ["prefix"]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    def __init__(self, prefix: _Optional[str] = ...) -> None: ...

class ListClosingsResponse(_message.Message):
    __slots__ = ["closings"]
    CLOSINGS_FIELD_NUMBER: _ClassVar[int]
    closings: _containers.RepeatedCompositeFieldContainer[Closing]
    def __init__(self, closings: _Optional[_Iterable[_Union[Closing, _Mapping]]] = ...) -> None: ...

class ListGapsRequest(_message.Message):
    __slots__ = ["after", "limit", "period", "prefix", "state"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    after: str
    limit: int
    period: str
    prefix: str
    state: str
    def __init__(self, prefix: _Optional[str] = ..., state: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ..., period: _Optional[str] = ...) -> None: ...

class ListGapsResponse(_message.Message):
    __slots__ = ["gaps", "next"]
    GAPS_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    gaps: _containers.RepeatedCompositeFieldContainer[Gap]
    next: str
    def __init__(self, gaps: _Optional[_Iterable[_Union[Gap, _Mapping]]] = ..., next: _Optional[str] = ...) -> None: ...

class ListTenantsRequest(_message.Message):
    __slots__ = ["after", "limit", "search"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    SEARCH_FIELD_NUMBER: _ClassVar[int]
    after: str
    limit: int
    search: str
    def __init__(self, search: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ...) -> None: ...

class ListTenantsResponse(_message.Message):
    __slots__ = ["next", "tenants"]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    TENANTS_FIELD_NUMBER: _ClassVar[int]
    next: str
    tenants: _containers.RepeatedCompositeFieldContainer[Tenant]
    def __init__(self, tenants: _Optional[_Iterable[_Union[Tenant, _Mapping]]] = ..., next: _Optional[str] = ...) -> None: ...

class ListUnconfirmedRequest(_message.Message):
    __slots__ = ["after", "drawn_before", "drawn_since", "limit", "only_attempts", "prefix", "with_owned"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    DRAWN_BEFORE_FIELD_NUMBER: _ClassVar[int]
    DRAWN_SINCE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    ONLY_ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    WITH_OWNED_FIELD_NUMBER: _ClassVar[int]
    after: str
    drawn_before: str
    drawn_since: str
    limit: int
    only_attempts: bool
    prefix: str
    with_owned: bool
    def __init__(self, prefix: _Optional[str] = ..., drawn_before: _Optional[str] = ..., drawn_since: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ..., with_owned: bool = ..., only_attempts: bool = ...) -> None: ...

class ListUnconfirmedResponse(_message.Message):
    __slots__ = ["next", "numbers"]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    next: str
    numbers: _containers.RepeatedCompositeFieldContainer[UnconfirmedNumbers]
    def __init__(self, numbers: _Optional[_Iterable[_Union[UnconfirmedNumbers, _Mapping]]] = ..., next: _Optional[str] = ...) -> None: ...

class ListedDocument(_message.Message):
    __slots__ = ["client_id", "correlation_id", "document_date", "document_ref", "document_type", "generated_by", "partition", "site"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    document_date: str
    document_ref: str
    document_type: str
    generated_by: str
    partition: str
    site: str
    def __init__(self, document_ref: _Optional[str] = ..., document_date: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class Number(_message.Message):
    __slots__ = ["counter", "full_number"]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    counter: int
    full_number: str
    def __init__(self, counter: _Optional[int] = ..., full_number: _Optional[str] = ...) -> None: ...

class NumberDocumentsRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "documents", "generated_by", "prefix"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DOCUMENTS_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    documents: _containers.RepeatedCompositeFieldContainer[ListedDocument]
    generated_by: str
    prefix: str
    def __init__(self, prefix: _Optional[str] = ..., documents: _Optional[_Iterable[_Union[ListedDocument, _Mapping]]] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class NumberDocumentsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[GetNextResponse]
    def __init__(self, results: _Optional[_Iterable[_Union[GetNextResponse, _Mapping]]] = ...) -> None: ...

class NumberRange(_message.Message):
    __slots__ = ["first_counter", "first_full_number", "last_counter", "last_full_number"]
    FIRST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    FIRST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    LAST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    first_counter: int
    first_full_number: str
    last_counter: int
    last_full_number: str
    def __init__(self, first_counter: _Optional[int] = ..., last_counter: _Optional[int] = ..., first_full_number: _Optional[str] = ..., last_full_number: _Optional[str] = ...) -> None: ...

class OldNumber(_message.Message):
    __slots__ = ["count", "document_date", "document_ref", "full_number"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    count: int
    document_date: str
    document_ref: str
    full_number: str
    def __init__(self, full_number: _Optional[str] = ..., count: _Optional[int] = ..., document_ref: _Optional[str] = ..., document_date: _Optional[str] = ...) -> None: ...

class ReleaseBatchRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "numbers", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    numbers: _containers.RepeatedCompositeFieldContainer[IssuedNumber]
    reason: str
    def __init__(self, numbers: _Optional[_Iterable[_Union[IssuedNumber, _Mapping]]] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class ReleaseBatchResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[SettledResponse]
    def __init__(self, results: _Optional[_Iterable[_Union[SettledResponse, _Mapping]]] = ...) -> None: ...

class ReleaseRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "counter", "document_type", "full_number", "generated_by", "message_id", "partition", "period", "prefix", "reason", "reservation_id", "site"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESERVATION_ID_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    counter: int
    document_type: str
    full_number: str
    generated_by: str
    message_id: str
    partition: str
    period: str
    prefix: str
    reason: str
    reservation_id: str
    site: str
    def __init__(self, reservation_id: _Optional[str] = ..., prefix: _Optional[str] = ..., counter: _Optional[int] = ..., full_number: _Optional[str] = ..., period: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., message_id: _Optional[str] = ..., reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class ReserveRequest(_message.Message):
    __slots__ = ["binding", "client_id", "correlation_id", "count", "document_date", "document_type", "generated_by", "idempotency_key", "partition", "prefix", "site", "ttl_seconds"]
    BINDING_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    IDEMPOTENCY_KEY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    TTL_SECONDS_FIELD_NUMBER: _ClassVar[int]
    binding: str
    client_id: str
    correlation_id: str
    count: int
    document_date: str
    document_type: str
    generated_by: str
    idempotency_key: str
    partition: str
    prefix: str
    site: str
    ttl_seconds: int
    def __init__(self, prefix: _Optional[str] = ..., ttl_seconds: _Optional[int] = ..., count: _Optional[int] = ..., binding: _Optional[str] = ..., document_date: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., idempotency_key: _Optional[str] = ...) -> None: ...

class ReserveResponse(_message.Message):
    __slots__ = ["binding", "count", "counter", "created", "expires_at", "full_number", "full_numbers", "period", "prefix", "replayed", "reservation_id"]
    BINDING_FIELD_NUMBER: _ClassVar[int]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBERS_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    RESERVATION_ID_FIELD_NUMBER: _ClassVar[int]
    binding: str
    count: int
    counter: int
    created: bool
    expires_at: str
    full_number: str
    full_numbers: _containers.RepeatedScalarFieldContainer[str]
    period: str
    prefix: str
    replayed: bool
    reservation_id: str
    def __init__(self, reservation_id: _Optional[str] = ..., prefix: _Optional[str] = ..., binding: _Optional[str] = ..., count: _Optional[int] = ..., counter: _Optional[int] = ..., full_number: _Optional[str] = ..., full_numbers: _Optional[_Iterable[str]] = ..., period: _Optional[str] = ..., expires_at: _Optional[str] = ..., created: bool = ..., replayed: bool = ...) -> None: ...

class ResetCounterRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "expected_version", "force", "new_value", "prefix", "reason", "reset_key", "scope"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_VERSION_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    NEW_VALUE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESET_KEY_FIELD_NUMBER: _ClassVar[int]
    SCOPE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    expected_version: int
    force: bool
    new_value: int
    prefix: str
    reason: str
    reset_key: str
    scope: Scope
    def __init__(self, prefix: _Optional[str] = ..., new_value: _Optional[int] = ..., reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., force: bool = ..., expected_version: _Optional[int] = ..., scope: _Optional[_Union[Scope, _Mapping]] = ..., reset_key: _Optional[str] = ...) -> None: ...

class ResetCounterResponse(_message.Message):
    __slots__ = ["message", "new_value", "old_value", "success"]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NEW_VALUE_FIELD_NUMBER: _ClassVar[int]
    OLD_VALUE_FIELD_NUMBER: _ClassVar[int]
    SUCCESS_FIELD_NUMBER: _ClassVar[int]
    message: str
    new_value: int
    old_value: int
    success: bool
    def __init__(self, success: bool = ..., message: _Optional[str] = ..., old_value: _Optional[int] = ..., new_value: _Optional[int] = ...) -> None: ...

class Scope(_message.Message):
    __slots__ = ["document_type", "partition", "period", "site"]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    document_type: str
    partition: str
    period: str
    site: str
    def __init__(self, site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., period: _Optional[str] = ...) -> None: ...

class SeriesCount(_message.Message):
    __slots__ = ["confirmed", "first_counter", "issued", "last_counter", "period", "prefix", "problems", "released", "reserved", "scope_key", "skipped", "void"]
    CONFIRMED_FIELD_NUMBER: _ClassVar[int]
    FIRST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    ISSUED_FIELD_NUMBER: _ClassVar[int]
    LAST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    RELEASED_FIELD_NUMBER: _ClassVar[int]
    RESERVED_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    VOID_FIELD_NUMBER: _ClassVar[int]
    confirmed: int
    first_counter: int
    issued: int
    last_counter: int
    period: str
    prefix: str
    problems: _containers.RepeatedScalarFieldContainer[str]
    released: int
    reserved: int
    scope_key: str
    skipped: int
    void: int
    def __init__(self, prefix: _Optional[str] = ..., period: _Optional[str] = ..., scope_key: _Optional[str] = ..., first_counter: _Optional[int] = ..., last_counter: _Optional[int] = ..., issued: _Optional[int] = ..., reserved: _Optional[int] = ..., confirmed: _Optional[int] = ..., released: _Optional[int] = ..., void: _Optional[int] = ..., skipped: _Optional[int] = ..., problems: _Optional[_Iterable[str]] = ...) -> None: ...

class SettledResponse(_message.Message):
    __slots__ = ["count", "counter", "full_number", "full_numbers", "note", "period", "prefix", "replayed", "state"]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBERS_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    NOTE_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    count: int
    counter: int
    full_number: str
    full_numbers: _containers.RepeatedScalarFieldContainer[str]
    note: str
    period: str
    prefix: str
    replayed: bool
    state: str
    def __init__(self, state: _Optional[str] = ..., prefix: _Optional[str] = ..., period: _Optional[str] = ..., count: _Optional[int] = ..., counter: _Optional[int] = ..., full_number: _Optional[str] = ..., full_numbers: _Optional[_Iterable[str]] = ..., replayed: bool = ..., note: _Optional[str] = ...) -> None: ...

class StreamNextRequest(_message.Message):
    __slots__ = ["draws"]
    DRAWS_FIELD_NUMBER: _ClassVar[int]
    draws: _containers.RepeatedCompositeFieldContainer[StreamedDraw]
    def __init__(self, draws: _Optional[_Iterable[_Union[StreamedDraw, _Mapping]]] = ...) -> None: ...

class StreamNextResponse(_message.Message):
    __slots__ = ["answers"]
    ANSWERS_FIELD_NUMBER: _ClassVar[int]
    answers: _containers.RepeatedCompositeFieldContainer[StreamedAnswer]
    def __init__(self, answers: _Optional[_Iterable[_Union[StreamedAnswer, _Mapping]]] = ...) -> None: ...

class StreamedAnswer(_message.Message):
    __slots__ = ["failure", "number", "request_id"]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    failure: StreamedFailure
    number: GetNextResponse
    request_id: str
    def __init__(self, request_id: _Optional[str] = ..., number: _Optional[_Union[GetNextResponse, _Mapping]] = ..., failure: _Optional[_Union[StreamedFailure, _Mapping]] = ...) -> None: ...

class StreamedDraw(_message.Message):
    __slots__ = ["request", "request_id", "timeout_ms"]
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    request: GetNextRequest
    request_id: str
    timeout_ms: int
    def __init__(self, request_id: _Optional[str] = ..., request: _Optional[_Union[GetNextRequest, _Mapping]] = ..., timeout_ms: _Optional[int] = ...) -> None: ...

class StreamedFailure(_message.Message):
    __slots__ = ["cause", "code", "field", "message", "retry_after_seconds", "status"]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    FIELD_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_SECONDS_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    cause: str
    code: str
    field: str
    message: str
    retry_after_seconds: int
    status: int
    def __init__(self, status: _Optional[int] = ..., code: _Optional[str] = ..., message: _Optional[str] = ..., field: _Optional[str] = ..., retry_after_seconds: _Optional[int] = ..., cause: _Optional[str] = ...) -> None: ...

class Tenant(_message.Message):
    __slots__ = ["sequences", "suspended", "tenant"]
    SEQUENCES_FIELD_NUMBER: _ClassVar[int]
    SUSPENDED_FIELD_NUMBER: _ClassVar[int]
    TENANT_FIELD_NUMBER: _ClassVar[int]
    sequences: int
    suspended: bool
    tenant: str
    def __init__(self, tenant: _Optional[str] = ..., suspended: bool = ..., sequences: _Optional[int] = ...) -> None: ...

class UnconfirmedNumbers(_message.Message):
    __slots__ = ["client_id", "correlation_id", "count", "document_date", "document_ref", "first_counter", "first_full_number", "generated_at", "generated_by", "last_counter", "last_full_number", "message_id", "owner", "period", "prefix", "principal", "scope_key"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_DATE_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    FIRST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    FIRST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_AT_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    LAST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    OWNER_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    count: int
    document_date: str
    document_ref: str
    first_counter: int
    first_full_number: str
    generated_at: str
    generated_by: str
    last_counter: int
    last_full_number: str
    message_id: str
    owner: str
    period: str
    prefix: str
    principal: str
    scope_key: str
    def __init__(self, period: _Optional[str] = ..., scope_key: _Optional[str] = ..., first_counter: _Optional[int] = ..., last_counter: _Optional[int] = ..., count: _Optional[int] = ..., first_full_number: _Optional[str] = ..., last_full_number: _Optional[str] = ..., generated_at: _Optional[str] = ..., message_id: _Optional[str] = ..., document_ref: _Optional[str] = ..., principal: _Optional[str] = ..., client_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., prefix: _Optional[str] = ..., document_date: _Optional[str] = ..., owner: _Optional[str] = ..., correlation_id: _Optional[str] = ...) -> None: ...

class UnfinishedImport(_message.Message):
    __slots__ = ["last_counter", "last_full_number", "message_id", "noted_at", "noted_by", "period", "prefix", "scope_key", "skipped"]
    LAST_COUNTER_FIELD_NUMBER: _ClassVar[int]
    LAST_FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    NOTED_AT_FIELD_NUMBER: _ClassVar[int]
    NOTED_BY_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    last_counter: int
    last_full_number: str
    message_id: str
    noted_at: str
    noted_by: str
    period: str
    prefix: str
    scope_key: str
    skipped: bool
    def __init__(self, prefix: _Optional[str] = ..., period: _Optional[str] = ..., scope_key: _Optional[str] = ..., last_counter: _Optional[int] = ..., last_full_number: _Optional[str] = ..., skipped: bool = ..., noted_by: _Optional[str] = ..., noted_at: _Optional[str] = ..., message_id: _Optional[str] = ...) -> None: ...

class UnskippedCounter(_message.Message):
    __slots__ = ["period", "prefix", "scope_key"]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SCOPE_KEY_FIELD_NUMBER: _ClassVar[int]
    period: str
    prefix: str
    scope_key: str
    def __init__(self, prefix: _Optional[str] = ..., period: _Optional[str] = ..., scope_key: _Optional[str] = ...) -> None: ...

class UpdateConfigRequest(_message.Message):
    __slots__ = ["allow_overlap", "client_id", "config", "correlation_id"]
    ALLOW_OVERLAP_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    allow_overlap: bool
    client_id: str
    config: ConfigInfo
    correlation_id: str
    def __init__(self, config: _Optional[_Union[ConfigInfo, _Mapping]] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., allow_overlap: bool = ...) -> None: ...

class UpdateConfigResponse(_message.Message):
    __slots__ = ["config", "message", "success"]
    CONFIG_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    SUCCESS_FIELD_NUMBER: _ClassVar[int]
    config: ConfigInfo
    message: str
    success: bool
    def __init__(self, success: bool = ..., message: _Optional[str] = ..., config: _Optional[_Union[ConfigInfo, _Mapping]] = ...) -> None: ...

class ValidateRequest(_message.Message):
    __slots__ = ["after", "issued_twice", "limit", "prefix", "short_pages"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    ISSUED_TWICE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SHORT_PAGES_FIELD_NUMBER: _ClassVar[int]
    after: str
    issued_twice: bool
    limit: int
    prefix: str
    short_pages: bool
    def __init__(self, prefix: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ..., issued_twice: bool = ..., short_pages: bool = ...) -> None: ...

class ValidateResponse(_message.Message):
    __slots__ = ["next", "series", "valid"]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    SERIES_FIELD_NUMBER: _ClassVar[int]
    VALID_FIELD_NUMBER: _ClassVar[int]
    next: str
    series: _containers.RepeatedCompositeFieldContainer[SeriesCount]
    valid: bool
    def __init__(self, valid: bool = ..., series: _Optional[_Iterable[_Union[SeriesCount, _Mapping]]] = ..., next: _Optional[str] = ...) -> None: ...

class VoidBatchRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "generated_by", "numbers", "reason"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    generated_by: str
    numbers: _containers.RepeatedCompositeFieldContainer[IssuedNumber]
    reason: str
    def __init__(self, numbers: _Optional[_Iterable[_Union[IssuedNumber, _Mapping]]] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class VoidBatchResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[SettledResponse]
    def __init__(self, results: _Optional[_Iterable[_Union[SettledResponse, _Mapping]]] = ...) -> None: ...

class VoidRequest(_message.Message):
    __slots__ = ["client_id", "correlation_id", "counter", "document_type", "full_number", "generated_by", "message_id", "partition", "period", "prefix", "reason", "site"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    FULL_NUMBER_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    correlation_id: str
    counter: int
    document_type: str
    full_number: str
    generated_by: str
    message_id: str
    partition: str
    period: str
    prefix: str
    reason: str
    site: str
    def __init__(self, prefix: _Optional[str] = ..., counter: _Optional[int] = ..., full_number: _Optional[str] = ..., period: _Optional[str] = ..., site: _Optional[str] = ..., partition: _Optional[str] = ..., document_type: _Optional[str] = ..., message_id: _Optional[str] = ..., reason: _Optional[str] = ..., client_id: _Optional[str] = ..., correlation_id: _Optional[str] = ..., generated_by: _Optional[str] = ...) -> None: ...

class WatchRequest(_message.Message):
    __slots__ = ["after", "client_id", "correlation_id", "document_ref", "expand", "generated_by", "kind", "prefix", "site", "with_draw"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_REF_FIELD_NUMBER: _ClassVar[int]
    EXPAND_FIELD_NUMBER: _ClassVar[int]
    GENERATED_BY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    WITH_DRAW_FIELD_NUMBER: _ClassVar[int]
    after: str
    client_id: str
    correlation_id: str
    document_ref: str
    expand: bool
    generated_by: str
    kind: str
    prefix: str
    site: str
    with_draw: bool
    def __init__(self, after: _Optional[str] = ..., prefix: _Optional[str] = ..., kind: _Optional[str] = ..., site: _Optional[str] = ..., document_ref: _Optional[str] = ..., client_id: _Optional[str] = ..., generated_by: _Optional[str] = ..., correlation_id: _Optional[str] = ..., expand: bool = ..., with_draw: bool = ...) -> None: ...

class WatchResponse(_message.Message):
    __slots__ = ["events", "next"]
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[Event]
    next: str
    def __init__(self, events: _Optional[_Iterable[_Union[Event, _Mapping]]] = ..., next: _Optional[str] = ...) -> None: ...
